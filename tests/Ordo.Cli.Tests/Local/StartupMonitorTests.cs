using System.Threading.Channels;
using Ordo.Cli.Local;
using Ordo.Server.Options;

namespace Ordo.Cli.Tests.Local;

/// <summary>When <c>ordo up</c> tells that the cluster can be used.</summary>
public sealed class StartupMonitorTests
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
        Assert.Equal("ready 2 3 late 1", await harness.ReadReportAsync());
        harness.SetMemberReady(1);
        Assert.Equal("joined 1", await harness.ReadReportAsync());
        await running;
    }

    [Fact]
    public async Task Waits_for_a_quorum_before_reporting_ready()
    {
        var harness = new StartupMonitorHarness();
        var running = harness.Monitor.RunAsync(TestContext.Current.CancellationToken);
        harness.SetMemberReady(1);
        harness.Monitor.OnMemberExited(Members[1]);
        harness.Monitor.OnMemberExited(Members[2]);
        harness.SetMemberReady(2);
        Assert.Equal("ready 1 2 late 3", await harness.ReadReportAsync());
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

    /// <summary>Members that become ready on request.</summary>
    private sealed class StartupMonitorHarness : IClusterReporter
    {
        private readonly Dictionary<int, TaskCompletionSource> _readySignalsByMemberId = Members.ToDictionary(
            member => member.Id,
            _ => new TaskCompletionSource()
        );
        private readonly Channel<string> _reports = Channel.CreateUnbounded<string>();

        public StartupMonitorHarness() =>
            Monitor = new StartupMonitor(
                Members,
                (member, stop) => _readySignalsByMemberId[member.Id].Task.WaitAsync(stop),
                this
            );

        public StartupMonitor Monitor { get; }

        public bool HasNoReports => !_reports.Reader.TryRead(out _);

        public void SetMemberReady(int member) => _readySignalsByMemberId[member].SetResult();

        public async Task<string> ReadReportAsync() =>
            await _reports.Reader.ReadAsync(TestContext.Current.CancellationToken);

        public void OnReady(IReadOnlyList<ClusterFileMember> ready, IReadOnlyList<ClusterFileMember> late) =>
            Report($"ready {FormatIds(ready)} late {FormatIds(late)}");

        public void OnLateMemberReady(ClusterFileMember member) => Report($"joined {member.Id}");

        public void OnStarted(IReadOnlyList<(ClusterFileMember Member, int ProcessId)> members) => Report("started");

        public void OnMemberExited(
            ClusterFileMember member,
            string reason,
            string restartCommand,
            TimeSpan? restartDelay
        ) => Report("ended");

        public void OnMemberRestarted(ClusterFileMember member, int processId) => Report("restarted");

        private static string FormatIds(IEnumerable<ClusterFileMember> members) =>
            string.Join(' ', members.Select(member => member.Id));

        private void Report(string message) => Assert.True(_reports.Writer.TryWrite(message));
    }
}
