using System.Threading.Channels;
using Ordo.Cli.Local;
using Ordo.Server.Options;

namespace Ordo.Cli.Tests.Local;

/// <summary>Tests when <c>ordo up</c> reports that the cluster is ready.</summary>
public sealed class ClusterStartupMonitorTests
{
    private static readonly IReadOnlyList<ClusterFileMember> Members = ClusterFile.Create(3).Members;

    [Fact]
    public async Task Reports_ready_once_a_quorum_is_up_and_the_rest_exited_then_reports_late_members()
    {
        var harness = new StartupMonitorHarness();
        var running = harness.Monitor.RunAsync(TestContext.Current.CancellationToken);
        harness.SetMemberReady(2);
        harness.Monitor.OnMemberExited(Members[0]);
        harness.SetMemberReady(3);
        Assert.Equal("ready 2 3 late 1", await harness.ReadNextReportedEventAsync());
        harness.SetMemberReady(1);
        Assert.Equal("joined 1", await harness.ReadNextReportedEventAsync());
        await running;
    }

    [Fact]
    public async Task Stops_waiting_for_a_silent_member_after_five_seconds()
    {
        var harness = new StartupMonitorHarness();
        harness.SetMemberReady(1);
        harness.SetMemberReady(2);
        var running = harness.Monitor.RunAsync(TestContext.Current.CancellationToken);
        Assert.True(harness.HasNoReports);

        await harness.Clock.AdvanceToTimerAsync(TimeSpan.FromSeconds(5));
        Assert.Equal("ready 1 2 late 3", await harness.ReadNextReportedEventAsync());
        harness.SetMemberReady(3);
        await running;
    }

    [Fact]
    public async Task One_ready_member_proves_a_quorum()
    {
        var harness = new StartupMonitorHarness();
        var running = harness.Monitor.RunAsync(TestContext.Current.CancellationToken);
        harness.Monitor.OnMemberExited(Members[0]);
        harness.Monitor.OnMemberExited(Members[1]);
        harness.Monitor.OnMemberExited(Members[2]);
        harness.SetMemberReady(1);
        Assert.Equal("ready 1 late 2 3", await harness.ReadNextReportedEventAsync());
        harness.SetMemberReady(2);
        harness.SetMemberReady(3);
        await running;
    }

    [Fact]
    public async Task Cancellation_stops_the_monitor_without_a_report()
    {
        var harness = new StartupMonitorHarness();
        using var stop = new CancellationTokenSource();
        var running = harness.Monitor.RunAsync(stop.Token);
        await stop.CancelAsync();
        await running;
        Assert.True(harness.HasNoReports);
    }

    /// <summary>Lets a test mark members as ready, and records the reported events.</summary>
    private sealed class StartupMonitorHarness : IClusterEventReporter
    {
        private readonly Dictionary<int, TaskCompletionSource> _readySignalsByMemberId = Members.ToDictionary(
            member => member.Id,
            _ => new TaskCompletionSource()
        );
        private readonly Channel<string> _reportedEventMessages = Channel.CreateUnbounded<string>();

        public StartupMonitorHarness() =>
            Monitor = new ClusterStartupMonitor(
                Members,
                (member, stop) => _readySignalsByMemberId[member.Id].Task.WaitAsync(stop),
                this,
                Clock
            );

        public TestClock Clock { get; } = new();

        public ClusterStartupMonitor Monitor { get; }

        public bool HasNoReports => !_reportedEventMessages.Reader.TryRead(out _);

        public void SetMemberReady(int member) => _readySignalsByMemberId[member].SetResult();

        public async Task<string> ReadNextReportedEventAsync() =>
            await _reportedEventMessages.Reader.ReadAsync(TestContext.Current.CancellationToken);

        public void OnQuorumReady(IReadOnlyList<ClusterFileMember> ready, IReadOnlyList<ClusterFileMember> late) =>
            RecordReportedEvent($"ready {FormatIds(ready)} late {FormatIds(late)}");

        public void OnLateMemberReady(ClusterFileMember member) => RecordReportedEvent($"joined {member.Id}");

        public void OnAllMembersStarted(IReadOnlyList<(ClusterFileMember Member, int ProcessId)> members) =>
            RecordReportedEvent("started");

        public void OnMemberExited(
            ClusterFileMember member,
            string reason,
            string restartCommand,
            TimeSpan? restartDelay
        ) => RecordReportedEvent("ended");

        public void OnMemberRestarted(ClusterFileMember member, int processId) => RecordReportedEvent("restarted");

        private static string FormatIds(IEnumerable<ClusterFileMember> members) =>
            string.Join(' ', members.Select(member => member.Id));

        private void RecordReportedEvent(string message) =>
            Assert.True(_reportedEventMessages.Writer.TryWrite(message));
    }
}
