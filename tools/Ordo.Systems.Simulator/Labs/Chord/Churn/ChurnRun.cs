using Ordo.Primitives;
using Ordo.Simulation;
using Ordo.Systems.Labs.Chord.Core.Maintenance;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Simulator.Labs.Chord.Checkers;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Simulator.Labs.Chord.Churn;

/// <summary>Simulates one seed. It injects faults while clients use the ring, and then checks all invariants.</summary>
internal sealed class ChurnRun
{
    private static readonly TimeSpan ConvergenceTimeout = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan ConvergencePollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly IRingChecker[] RingCheckers =
    [
        new SingleRingChecker(),
        new SuccessorListChecker(),
        new ReplicaPlacementChecker(),
    ];

    private readonly ChordSimulationWorld _world;
    private readonly ChurnFaultInjector _faultInjector;
    private readonly OperationHistory _history = new();
    private readonly List<ChurnClient> _clients = [];
    private readonly SeededRandom _random;

    private ChurnRun(ulong seed, ChurnProfile profile, TextWriter? trace)
    {
        Seed = seed;
        Profile = profile;
        _world = new ChordSimulationWorld(seed, Profile.ChordOptions, Profile.NetworkProfile, trace);
        _faultInjector = new ChurnFaultInjector(_world, Profile);
        _random = new SeededRandom(_world.Random.NextUInt64());
        var keys = new KeyPicker();
        for (var i = 0; i < Profile.ClientCount; i++)
        {
            _clients.Add(new ChurnClient(_world, _history, keys, i));
        }
    }

    public ulong Seed { get; }

    public ChurnProfile Profile { get; }

    /// <summary>The invariant violation, or null if the run passed.</summary>
    public InvariantViolationException? Violation { get; private set; }

    /// <summary>How often each kind of fault happened.</summary>
    public IReadOnlyDictionary<string, long> FaultCounts => _faultInjector.FaultCounts;

    /// <summary>How many operations clients began.</summary>
    public long OperationCount => _history.OperationCount;

    /// <summary>The number of operations with an unknown outcome.</summary>
    public long UnknownOutcomeCount { get; private set; }

    /// <summary>The number of keys whose linearizability check reached its step limit.</summary>
    public long InconclusiveKeyCount { get; private set; }

    public TimeSpan SimulatedTime => _world.Now - default(Instant);

    /// <summary>The number of executed events, which tests compare to check determinism.</summary>
    public long ExecutedEventCount => _world.Events.ExecutedEventCount;

    /// <summary>How many messages were sent.</summary>
    public long MessageCount => _world.Network.SentCount;

    /// <summary>Describes the seed, time and cause of a failed run.</summary>
    public string FailureMessage =>
        $"seed {Seed} ({Profile.Summary}) at {SimulatedTime.TotalSeconds:F6} s, event {ExecutedEventCount}: "
        + $"{Violation!.Message}";

    /// <summary>Runs one simulation with a profile that is derived from the random seed.</summary>
    public static ChurnRun Run(ulong seed, ChurnMode? mode = null, TextWriter? trace = null) =>
        Run(seed, ChurnProfile.CreateRandom(seed, mode), trace);

    /// <summary>Runs one simulation with the given random seed and profile.</summary>
    public static ChurnRun Run(ulong seed, ChurnProfile profile, TextWriter? trace = null)
    {
        var run = new ChurnRun(seed, profile, trace);
        try
        {
            run.Run();
        }
        catch (InvariantViolationException violation)
        {
            run.Violation = violation;
        }
#pragma warning disable CA1031 // Any unexpected exception is reported as a failure of this seed.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            run.Violation = new InvariantViolationException("NoUnhandledException", exception.ToString(), exception);
        }

        trace?.WriteLine(run.Violation?.Message ?? "all invariants held");
        return run;
    }

    private void Run()
    {
        _faultInjector.CreateInitialRing();
        _world.RunFor(TimeSpan.FromSeconds(2));
        foreach (var client in _clients)
        {
            client.ScheduleNextOperation();
        }

        WaitForTopologyConvergence();
        for (var i = 0; i < Profile.FaultCount; i++)
        {
            var isConverged = i == 0 || _faultInjector.MustConvergeBeforeNextFault || _random.NextBool(0.5);
            if (isConverged && !_faultInjector.MustConvergeBeforeNextFault)
            {
                WaitForTopologyConvergence();
            }

            _faultInjector.InjectNextFault(isConverged);
            _world.RunFor(_random.NextInRange(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(5)));
            if (_faultInjector.MustConvergeBeforeNextFault)
            {
                _world.RunFor(_random.NextInRange(TimeSpan.Zero, TimeSpan.FromSeconds(20)));
                _faultInjector.ResumeHostsAndHealPartition();
                WaitForTopologyConvergence();
            }
        }

        // Let several hosts leave right after a join. This fault comes last, because often only one host remains.
        // Further faults would test little on one host.
        if (_random.NextBool(0.5))
        {
            WaitForTopologyConvergence();
            _faultInjector.JoinHostThenMakeOthersLeave();
            _world.RunFor(TimeSpan.FromSeconds(3));
        }

        _faultInjector.ResumeHostsAndHealPartition();
        _faultInjector.RecordNetworkFaultCounts();
        StopClients();
        _world.Network.Profile = _world.Network.Profile with { LossChance = 0, LatencySpikeChance = 0 };
        WaitForConvergence(RingCheckers);
        var finalTexts = ReadFinalValuesOfAllKeys();
        LookupChecker.Check(_world, _random, 10);
        CheckOperationHistory(finalTexts);
    }

    /// <summary>
    /// Waits for the ring to converge before the next fault. On a network that loses messages, this method does not
    /// check the routing tables. It waits until all joins and departures have finished, and then for a fixed time.
    /// </summary>
    private void WaitForTopologyConvergence() =>
        WaitForConvergence(RingCheckers.AsSpan(0, Profile.NetworkProfile.LossChance > 0 ? 0 : 2).ToArray());

    private void WaitForConvergence(IRingChecker[] checkers)
    {
        _faultInjector.RetryPendingJoins();
        string? error = null;
        var isConverged = _world.RunUntil(
            () => (error = ValidateRing(checkers)) is null,
            ConvergenceTimeout,
            ConvergencePollInterval
        );
        if (!isConverged)
        {
            throw new InvariantViolationException(
                "Convergence",
                $"the ring did not converge within {ConvergenceTimeout.TotalSeconds} s: {error}"
            );
        }

        if (checkers.Length == 0)
        {
            _world.RunFor(TimeSpan.FromSeconds(20));
        }
    }

    private string? ValidateRing(IRingChecker[] checkers)
    {
        var ring = new GlobalRingState(_world);
        foreach (var node in _world.GetLiveNodes())
        {
            if (!node.IsOnRing && node.ChordNode.State == NodeState.Joining)
            {
                return $"{node.Self} is still joining: {node.ChordNode.JoinError}";
            }

            if (node.IsOnRing && node.ChordNode.State == NodeState.Leaving)
            {
                return $"{node.Self} is still leaving";
            }
        }

        foreach (var checker in checkers)
        {
            if (checker.Validate(ring) is { } error)
            {
                return $"{checker.GetType().Name}: {error}";
            }
        }

        return null;
    }

    private void StopClients()
    {
        foreach (var client in _clients)
        {
            client.IsStopped = true;
        }

        _world.RunFor(TimeSpan.FromSeconds(13));
    }

    /// <summary>
    /// Reads every key through a random node. The ring has converged, so every read must have a definite result.
    /// </summary>
    private Dictionary<string, string?> ReadFinalValuesOfAllKeys()
    {
        var finalTexts = new Dictionary<string, string?>();
        var ring = new GlobalRingState(_world);
        var pendingCount = 0;
        foreach (var key in _history.OperationsByKey.Keys.ToArray())
        {
            pendingCount++;
            var read = new KeyOperation(OperationKind.Get, null, _world.Now);
            _history.Add(key, read);
            ring.GetNodeAt(_random.Next(ring.Nodes.Count))
                .SubmitOperation(OperationKind.Get, key, null, outcome =>
                {
                    pendingCount--;
                    read.Complete(_world.Now, outcome.Kind, outcome.Text);
                    finalTexts[key] = outcome.Text;
                    if (outcome.Kind is not (OutcomeKind.Success or OutcomeKind.NotFound))
                    {
                        throw new InvariantViolationException("AvailableAfterConvergence", $"'{key}': {outcome}");
                    }
                });
        }

        if (!_world.RunUntil(() => pendingCount == 0, TimeSpan.FromSeconds(20), ConvergencePollInterval))
        {
            throw new InvariantViolationException("AvailableAfterConvergence", $"{pendingCount} reads timed out");
        }

        return finalTexts;
    }

    private void CheckOperationHistory(Dictionary<string, string?> finalTexts)
    {
        foreach (var operations in _history.OperationsByKey.Values)
        {
            foreach (var operation in operations)
            {
                UnknownOutcomeCount += operation.IsOutcomeKnown ? 0 : 1;
            }
        }

        if (Profile.Mode == ChurnMode.Partitioned)
        {
            PartitionSafetyChecker.Check(_history, _faultInjector.FirstPartitionAt, finalTexts);
        }
        else
        {
            InconclusiveKeyCount = KeyLinearizabilityChecker.CheckAndCountInconclusiveKeys(_history);
        }
    }
}
