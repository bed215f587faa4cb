using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Simulator.Labs.Chord.Charts;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Simulator.Labs.Chord.Experiments;

/// <summary>
/// Measures lookups after many nodes fail simultaneously, both before and after stabilization (SIGCOMM 2001, §5.3 and
/// §6.4, figure 11).
/// </summary>
internal sealed class MassFailureExperiment : IExperiment
{
    private const int FullScaleLookupCount = 20_000;
    private const int MinLookupCount = 2000;

    /// <summary>The default replication factor. A key is lost only if this many adjacent nodes fail.</summary>
    private const int ReplicationFactor = 3;

    /// <summary>
    /// The mean time between a node's stabilization rounds. It is long, so that the experiment can measure lookups
    /// before any node repairs the ring.
    /// </summary>
    private static readonly TimeSpan StabilizeInterval = TimeSpan.FromMinutes(2);

    /// <summary>The time that nodes get to finish starting before the failure.</summary>
    private static readonly TimeSpan DelayBeforeFailure = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The time limit for one batch of lookups. The first batch measures the unrepaired ring, so it must end before any
    /// node stabilizes.
    /// </summary>
    private static readonly TimeSpan LookupBatchDuration = (StabilizeInterval / 2) - (DelayBeforeFailure * 2);

    private static readonly double[] KilledNodeFractions = [0, 0.1, 0.2, 0.3, 0.4, 0.5];

    /// <summary>The simulated time within which the surviving nodes must form a correct ring again.</summary>
    public TimeSpan StabilizationTimeout { get; init; } = TimeSpan.FromHours(2);

    /// <inheritdoc/>
    public string Name => "mass failure";

    /// <inheritdoc/>
    public ReportSection Run(ExperimentSettings scale)
    {
        var lookups = Math.Max(MinLookupCount, scale.ScaleByNodeCount(FullScaleLookupCount));
        var measurements = new List<Measurement>();
        foreach (var fraction in KilledNodeFractions)
        {
            scale.ProgressWriter.WriteLine($"  {NumberText.FormatPercent(fraction, 0)} of {scale.NodeCount} nodes die");
            var trial = new FailureTrial(scale.Seed, scale.NodeCount);
            measurements.Add(trial.KillAndMeasure(fraction, lookups, StabilizationTimeout));
        }

        return new ReportSection(
            "Simultaneous node failures",
            $"""
            This experiment starts with a stable ring of {NumberText.FormatWithThousandsSeparator(scale.NodeCount)}
            nodes, each with {ChordPaperSetup.GetSuccessorListLength(scale.NodeCount)} successors (2·log₂N). A random
            fraction p of the nodes crashes silently. Random survivors then look up
            {NumberText.FormatWithThousandsSeparator(lookups)} random IDs. A lookup fails unless it returns the first
            live successor of the ID.

            - **Before** means before stabilization, which runs every 1 to 3 minutes here. All lookups start together,
              while the routing tables still contain the failed nodes.
            - **After** means after every survivor has learned its correct predecessor and successor.
            - **Lost** is the fraction of keys without a surviving copy. With one copy, a key is lost if its owner
              fails. With {ReplicationFactor} copies, the next {ReplicationFactor - 1} nodes must fail as well.
            """,
            """
            A lookup succeeds only if it finds the original owner of the key. After stabilization, the failure rate
            is almost exactly p, the fraction of keys that were lost (figure 11, 10⁴ nodes). Theorems 7 and 8 assume
            O(log N) successors and that each node fails with probability ½. They state that a lookup finds the
            closest live successor with high probability, in O(log N) expected time.
            """,
            [ToTable(measurements)],
            [
                new ChartFile("mass-failure.svg", CreatePathLengthChart(measurements)),
                new ChartFile("mass-failure-keys.svg", CreateKeyLossChart(measurements)),
            ],
            [
                .. measurements
                    .Where(static measurement => measurement.KilledNodeFraction == KilledNodeFractions[^1])
                    .Select(measurement => new AcceptanceCriterion(
                        $"Failed lookups at N = {NumberText.FormatWithThousandsSeparator(scale.NodeCount)} when half "
                            + "of the nodes fail, before and after stabilization",
                        "0",
                        $"{measurement.LookupsBeforeStabilization.FailedCount} of "
                            + $"{NumberText.FormatWithThousandsSeparator(measurement.LookupsBeforeStabilization.Count)}, {measurement.LookupsAfterStabilization.FailedCount} of {NumberText.FormatWithThousandsSeparator(measurement.LookupsAfterStabilization.Count)}",
                        measurement.LookupsBeforeStabilization.FailedCount == 0
                            && measurement.LookupsAfterStabilization.FailedCount == 0
                    )),
            ]
        );
    }

    private static ReportTable ToTable(List<Measurement> measurements) =>
        new(
            [
                "p",
                "before: failed",
                "paths: mean (1st, 99th)",
                "timeouts: mean (1st, 99th)",
                "time to stabilize",
                "after: failed",
                "paths: mean (1st, 99th)",
                "lost, 1 copy",
                "paper",
                $"lost, {ReplicationFactor} copies",
                "target: no failures",
            ],
            [
                .. measurements.Select(static measurement =>
                    (IReadOnlyList<string>)
                        [
                            NumberText.FormatWithoutTrailingZeros(measurement.KilledNodeFraction),
                            NumberText.FormatWithThousandsSeparator(measurement.LookupsBeforeStabilization.FailedCount),
                            FormatDistribution(measurement.LookupsBeforeStabilization.PathLengths),
                            FormatDistribution(measurement.LookupsBeforeStabilization.TimeoutsPerLookup),
                            measurement.KilledNodeFraction == 0
                                ? "–"
                                : $"{NumberText.FormatFixed(measurement.StabilizationTime.TotalMinutes, 0)} min",
                            NumberText.FormatWithThousandsSeparator(measurement.LookupsAfterStabilization.FailedCount),
                            FormatDistribution(measurement.LookupsAfterStabilization.PathLengths),
                            NumberText.FormatPercent(measurement.UnreplicatedKeyLossFraction),
                            "≈ " + NumberText.FormatPercent(measurement.KilledNodeFraction, 0),
                            NumberText.FormatPercent(measurement.ReplicatedKeyLossFraction),
                            measurement.LookupsBeforeStabilization.FailedCount
                                + measurement.LookupsAfterStabilization.FailedCount
                            == 0
                                ? "met"
                                : "**missed**",
                        ]
                ),
            ]
        );

    private static string FormatDistribution(Distribution distribution) =>
        $"{NumberText.FormatFixed(distribution.Mean)} ({distribution.Percentile(0.01)}, "
        + $"{distribution.Percentile(0.99)})";

    private static Chart CreatePathLengthChart(List<Measurement> measurements) =>
        new(
            "Lookups before stabilization",
            "As more nodes fail, timeouts grow faster than path lengths. No lookup fails.",
            ChartAxis.FromZero("fraction of failed nodes, p", KilledNodeFractions[^1]),
            ChartAxis.FromZero(
                "nodes per lookup",
                measurements.Max(static measurement =>
                    Math.Max(
                        measurement.LookupsBeforeStabilization.TimeoutsPerLookup.Percentile(0.99),
                        measurement.LookupsBeforeStabilization.PathLengths.Percentile(0.99)
                    )
                )
            ),
            [
                new ChartSeries(
                    "path length (1st–99th percentile)",
                    ChartSeriesRole.Measured,
                    [
                        .. measurements.Select(static measurement =>
                            ToChartPoint(measurement, measurement.LookupsBeforeStabilization.PathLengths)
                        ),
                    ]
                ),
                new ChartSeries(
                    "timeouts (1st–99th percentile)",
                    ChartSeriesRole.Measured,
                    [
                        .. measurements.Select(static measurement =>
                            ToChartPoint(measurement, measurement.LookupsBeforeStabilization.TimeoutsPerLookup)
                        ),
                    ]
                ),
            ]
        );

    private static Chart CreateKeyLossChart(List<Measurement> measurements) =>
        new(
            "Key loss after a mass failure",
            "No lookup fails. The fraction of keys lost is p with one copy and p³ with three.",
            ChartAxis.FromZero("fraction of failed nodes, p", KilledNodeFractions[^1]),
            ChartAxis.FromZero("share of lookups or keys", KilledNodeFractions[^1], " %", 100),
            [
                new ChartSeries(
                    "failed lookups, before and after stabilization",
                    ChartSeriesRole.Measured,
                    [
                        .. measurements.Select(static measurement => new ChartPoint(
                            measurement.KilledNodeFraction,
                            Math.Max(
                                measurement.LookupsBeforeStabilization.FailedFraction,
                                measurement.LookupsAfterStabilization.FailedFraction
                            )
                        )),
                    ]
                ),
                new ChartSeries(
                    "keys lost with one copy",
                    ChartSeriesRole.Measured,
                    [
                        .. measurements.Select(static measurement => new ChartPoint(
                            measurement.KilledNodeFraction,
                            measurement.UnreplicatedKeyLossFraction
                        )),
                    ]
                ),
                new ChartSeries(
                    $"keys lost with {ReplicationFactor} copies",
                    ChartSeriesRole.Measured,
                    [
                        .. measurements.Select(static measurement => new ChartPoint(
                            measurement.KilledNodeFraction,
                            measurement.ReplicatedKeyLossFraction
                        )),
                    ]
                ),
                new ChartSeries(
                    "paper (figure 11): p",
                    ChartSeriesRole.Reference,
                    [
                        .. measurements.Select(static measurement => new ChartPoint(
                            measurement.KilledNodeFraction,
                            measurement.KilledNodeFraction
                        )),
                    ]
                ),
            ]
        );

    private static ChartPoint ToChartPoint(Measurement measurement, Distribution distribution) =>
        new(
            measurement.KilledNodeFraction,
            distribution.Mean,
            distribution.Percentile(0.01),
            distribution.Percentile(0.99)
        );

    private sealed record Measurement(
        double KilledNodeFraction,
        LookupStatistics LookupsBeforeStabilization,
        LookupStatistics LookupsAfterStabilization,
        TimeSpan StabilizationTime,
        double UnreplicatedKeyLossFraction,
        double ReplicatedKeyLossFraction
    );

    /// <summary>Simulates one mass failure in one ring.</summary>
    private sealed class FailureTrial
    {
        private readonly ChordSimulationWorld _world;
        private readonly SimulatedChordNode[] _nodes;
        private readonly SeededRandom _random;
        private SimulatedChordNode[] _survivors;
        private NodeRef[] _survivorRefs;

        public FailureTrial(ulong seed, int nodes)
        {
            _world = ChordPaperSetup.CreateWorld(
                seed,
                ChordPaperSetup.CreateOptions(ChordPaperSetup.GetSuccessorListLength(nodes)) with
                {
                    StabilizeInterval = StabilizeInterval,
                    FixFingersInterval = StabilizeInterval,
                    LeaseDuration = StabilizeInterval * 2,
                }
            );
            _nodes = StableRingBuilder.Build(_world, nodes);
            _random = new SeededRandom(_world.Random.NextUInt64());
            _survivors = _nodes;
            _survivorRefs = [];
        }

        public Measurement KillAndMeasure(double fraction, int lookups, TimeSpan stabilizationTimeout)
        {
            _world.RunFor(DelayBeforeFailure);
            var failedAt = _world.Now;
            KillRandomNodes((int)Math.Round(fraction * _nodes.Length));
            var keyIds = new RingId[lookups];
            for (var i = 0; i < lookups; i++)
            {
                keyIds[i] = ChordPaperSetup.PickRandomRingId(_random);
            }

            var before = RunLookups(keyIds);
            if (!_world.RunUntil(IsStabilized, stabilizationTimeout, ChordPaperSetup.MaintenanceInterval))
            {
                throw new Ordo.Simulation.InvariantViolationException(
                    "MassFailure",
                    $"the ring of {_survivors.Length} survivors did not stabilize within {stabilizationTimeout}"
                );
            }

            var stabilizationTime = _world.Now - failedAt;
            return new Measurement(
                fraction,
                before,
                RunLookups(keyIds),
                stabilizationTime,
                ComputeLostKeyFraction(keyIds, 1),
                ComputeLostKeyFraction(keyIds, ReplicationFactor)
            );
        }

        private void KillRandomNodes(int count)
        {
            var shuffled = Enumerable.Range(0, _nodes.Length).ToArray();
            for (var i = 0; i < count; i++)
            {
                var other = i + _random.Next(shuffled.Length - i);
                (shuffled[i], shuffled[other]) = (shuffled[other], shuffled[i]);
                _world.KillHost(_nodes[shuffled[i]].Host, resetsConnections: false);
            }

            _survivors = Array.FindAll(_nodes, static node => node.IsAlive);
            _survivorRefs = Array.ConvertAll(_survivors, static node => node.Self);
        }

        private LookupStatistics RunLookups(RingId[] keyIds)
        {
            var statistics = new LookupStatistics();
            foreach (var keyId in keyIds)
            {
                var owner = StableRingBuilder.FindOwner(_survivorRefs, keyId);
                _survivors[_random.Next(_survivors.Length)]
                    .FindSuccessor(keyId, result => statistics.Add(result, result.Owner == owner));
            }

            _world.RunFor(LookupBatchDuration);
            return statistics.Count == keyIds.Length
                ? statistics
                : throw new Ordo.Simulation.InvariantViolationException(
                    "MassFailure",
                    $"{keyIds.Length - statistics.Count} lookups did not end within {LookupBatchDuration}"
                );
        }

        private bool IsStabilized()
        {
            for (var i = 0; i < _survivors.Length; i++)
            {
                var table = _survivors[i].ChordNode.RoutingTable;
                if (
                    table.Successor != _survivorRefs[(i + 1) % _survivorRefs.Length]
                    || table.Predecessor != _survivorRefs[(i + _survivorRefs.Length - 1) % _survivorRefs.Length]
                )
                {
                    return false;
                }
            }

            return true;
        }

        private double ComputeLostKeyFraction(RingId[] keyIds, int replicationFactor)
        {
            var ids = Array.ConvertAll(_nodes, static node => node.Self.Id);
            var lost = 0;
            foreach (var keyId in keyIds)
            {
                var index = Array.BinarySearch(ids, keyId);
                var owner = index < 0 ? ~index : index;
                lost += Enumerable.Range(owner, replicationFactor).All(index => !_nodes[index % _nodes.Length].IsAlive)
                    ? 1
                    : 0;
            }

            return (double)lost / keyIds.Length;
        }
    }
}
