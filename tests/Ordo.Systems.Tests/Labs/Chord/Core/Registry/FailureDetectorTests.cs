using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core.Registry;

namespace Ordo.Systems.Tests.Labs.Chord.Core.Registry;

/// <summary>Tests when the registry declares a node dead.</summary>
public sealed class FailureDetectorTests
{
    private static readonly FailureDetectorOptions DefaultDetectorOptions = new();
    private static readonly ProbeOutcome ConnectionFailedOutcome = new ProbeOutcome.ConnectionFailed();
    private static readonly ProbeOutcome TimedOutOutcome = new ProbeOutcome.TimedOut();

    private readonly FailureDetector _detector = new(DefaultDetectorOptions);
    private RegistryTable _registryTable = RegistryTableTests.CreateTableWithNodes(5, 2);
    private Instant _now = new(5_000_000);

    public FailureDetectorTests() => _detector.UpdateRegistryTable(_registryTable, _now);

    private RegisteredNode ProbedNode => _registryTable.Find(24)!;

    [Fact]
    public void Responsive_node_is_probed_again_after_the_interval()
    {
        Assert.Equal([24, 26], StartDueProbes());
        Assert.Empty(StartDueProbes());
        Assert.Null(CompleteProbe(new ProbeOutcome.RespondedWithId(24)));
        AdvanceTime(0.4);
        Assert.Empty(StartDueProbes());
        AdvanceTime(0.1);
        Assert.Equal([24], StartDueProbes());
    }

    [Fact]
    public void Node_is_dead_after_two_consecutive_connection_failures()
    {
        ProbeSuccessfully();
        Assert.Null(WaitForProbeAndComplete(ConnectionFailedOutcome));
        Assert.NotNull(WaitForProbeAndComplete(ConnectionFailedOutcome));
    }

    [Fact]
    public void Isolated_connection_failures_are_tolerated()
    {
        for (var i = 0; i < 10; i++)
        {
            ProbeSuccessfully();
            Assert.Null(WaitForProbeAndComplete(ConnectionFailedOutcome));
        }
    }

    [Fact]
    public void Connection_failure_triggers_a_quick_retry()
    {
        ProbeSuccessfully();
        AdvanceTime(0.5);
        Assert.Contains(24, StartDueProbes());
        CompleteProbe(ConnectionFailedOutcome);
        AdvanceTime(0.1);
        Assert.Contains(24, StartDueProbes());
    }

    [Fact]
    public void New_node_has_a_ten_second_startup_grace_period()
    {
        for (var i = 0; i < 9; i++)
        {
            Assert.Null(WaitForProbeAndComplete(ConnectionFailedOutcome));
            AdvanceTime(1);
        }

        AdvanceTime(1);
        Assert.NotNull(WaitForProbeAndComplete(ConnectionFailedOutcome));
    }

    [Fact]
    public void Node_is_dead_after_two_consecutive_timeouts()
    {
        ProbeSuccessfully();
        Assert.Null(WaitForProbeAndComplete(TimedOutOutcome, seconds: 2));
        ProbeSuccessfully();
        Assert.Null(WaitForProbeAndComplete(TimedOutOutcome, seconds: 2));
        Assert.Equal("the probe timed out", WaitForProbeAndComplete(TimedOutOutcome, seconds: 2));
    }

    [Fact]
    public void Timeout_during_a_local_process_pause_is_ignored()
    {
        ProbeSuccessfully();
        Assert.Null(WaitForProbeAndComplete(TimedOutOutcome, seconds: 2));
        AdvanceTime(0.1);
        Assert.Contains(24, StartDueProbes());
        AdvanceTime(60);
        Assert.Null(CompleteProbe(TimedOutOutcome));
    }

    [Fact]
    public void Error_response_counts_as_alive()
    {
        ProbeSuccessfully();
        Assert.Null(WaitForProbeAndComplete(ConnectionFailedOutcome));
        Assert.Null(WaitForProbeAndComplete(new ProbeOutcome.RespondedWithoutId()));
        Assert.Null(WaitForProbeAndComplete(ConnectionFailedOutcome));
    }

    [Fact]
    public void Node_is_dead_when_its_address_reports_a_newly_registered_ID()
    {
        _registryTable = _registryTable.WithNode(
            NodeIdGenerator.FromPosition(5, _registryTable.IdGeneratorPosition),
            ProbedNode.Address,
            out var newNode
        );
        _detector.UpdateRegistryTable(_registryTable, _now);
        Assert.Equal(
            $"its address now belongs to node {newNode.Id}",
            WaitForProbeAndComplete(new ProbeOutcome.RespondedWithId(newNode.Id))
        );
    }

    [Fact]
    public void Unexpected_ID_is_tolerated_for_two_seconds()
    {
        Assert.Null(WaitForProbeAndComplete(new ProbeOutcome.RespondedWithId(0)));
        AdvanceTime(1);
        Assert.Null(WaitForProbeAndComplete(new ProbeOutcome.RespondedWithId(26)));
        AdvanceTime(1.1);
        Assert.Equal("its address now belongs to node 0", WaitForProbeAndComplete(new ProbeOutcome.RespondedWithId(0)));
    }

    [Fact]
    public void Probe_result_for_a_removed_node_is_ignored()
    {
        var removedNode = ProbedNode;
        StartDueProbes();
        _registryTable = _registryTable.WithoutNode(24)!;
        _detector.UpdateRegistryTable(_registryTable, _now);
        Assert.Null(_detector.CompleteProbe(removedNode, ConnectionFailedOutcome, _now));
        Assert.Empty(StartDueProbes());
    }

    [Fact]
    public void Concurrent_probes_are_limited()
    {
        var detector = new FailureDetector(DefaultDetectorOptions with { MaxConcurrentProbes = 3 });
        var table = RegistryTableTests.CreateTableWithNodes(5, 10);
        detector.UpdateRegistryTable(table, _now);
        var probes = detector.StartDueProbes(_now);
        Assert.Equal(3, probes.Count);
        Assert.Empty(detector.StartDueProbes(_now));
        detector.CompleteProbe(probes[0], new ProbeOutcome.RespondedWithId(probes[0].Id), _now);
        Assert.Single(detector.StartDueProbes(_now));
        detector.UpdateRegistryTable(table.WithoutNode(probes[1].Id)!, _now);
        Assert.Single(detector.StartDueProbes(_now));
    }

    private void AdvanceTime(double seconds) => _now += TimeSpan.FromSeconds(seconds);

    private List<int> StartDueProbes() => [.. _detector.StartDueProbes(_now).Select(node => node.Id)];

    private string? CompleteProbe(ProbeOutcome outcome) => _detector.CompleteProbe(ProbedNode, outcome, _now);

    private void ProbeSuccessfully() => Assert.Null(WaitForProbeAndComplete(new ProbeOutcome.RespondedWithId(24)));

    /// <summary>
    /// Waits for the detector to probe node 24, and ends the probe with <paramref name="outcome"/>. Time advances in
    /// small steps. After a large jump, the detector would assume that its own process had been paused.
    /// </summary>
    private string? WaitForProbeAndComplete(ProbeOutcome outcome, double seconds = 0)
    {
        while (!StartDueProbes().Contains(24))
        {
            AdvanceTime(0.05);
        }

        for (var waited = 0.0; waited < seconds; waited += 0.5)
        {
            AdvanceTime(0.5);
            StartDueProbes();
        }

        return CompleteProbe(outcome);
    }
}
