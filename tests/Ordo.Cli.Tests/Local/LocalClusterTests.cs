using System.Collections.Concurrent;
using System.Threading.Channels;
using Ordo.Cli.Local;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Tests.Local;

/// <summary>Tests how <c>ordo up</c> handles members that exit.</summary>
public sealed class LocalClusterTests
{
    private static readonly IReadOnlyList<ClusterFileMember> Members = ClusterFile.Create(3).Members;

    [Fact]
    public async Task Keeps_running_and_reports_when_a_member_exits()
    {
        var harness = new LocalClusterHarness();
        using var stop = new CancellationTokenSource();
        var running = harness.RunAsync(autoRestart: false, stop.Token);
        harness.ExitMember(2, "killed by signal 9");
        Assert.Equal("started 1:1 2:2 3:3", await harness.ReadNextReportedEventAsync());
        Assert.Equal("ended 2: killed by signal 9", await harness.ReadNextReportedEventAsync());

        await stop.CancelAsync();
        await running;
        Assert.Equal(["start", "stop", "dispose"], harness.GetLifecycleCalls(1));
        Assert.Equal(["start", "dispose"], harness.GetLifecycleCalls(2));
        Assert.Equal(["start", "stop", "dispose"], harness.GetLifecycleCalls(3));
    }

    [Fact]
    public async Task Restarts_an_exited_member_when_restart_is_enabled()
    {
        var harness = new LocalClusterHarness();
        using var stop = new CancellationTokenSource();
        var running = harness.RunAsync(autoRestart: true, stop.Token);
        harness.ExitMember(3, "exit code 1");
        Assert.Equal("started 1:1 2:2 3:3", await harness.ReadNextReportedEventAsync());
        Assert.Equal("ended 3: exit code 1, again in 0 ms", await harness.ReadNextReportedEventAsync());
        Assert.Equal("restarted 3 as 4", await harness.ReadNextReportedEventAsync());

        await stop.CancelAsync();
        await running;
        Assert.Equal(["start", "dispose", "start", "stop", "dispose"], harness.GetLifecycleCalls(3));
    }

    [Fact]
    public async Task Fails_when_all_members_have_exited()
    {
        var harness = new LocalClusterHarness();
        var running = harness.RunAsync(autoRestart: false, TestContext.Current.CancellationToken);
        foreach (var member in Members)
        {
            harness.ExitMember(member.Id, "exit code 1");
        }

        await Assert.ThrowsAsync<CommandException>(() => running);
    }

    [Fact]
    public async Task Member_that_fails_to_start_leaves_the_others_running()
    {
        var harness = new LocalClusterHarness { MemberIdThatFailsToStart = 1 };
        using var stop = new CancellationTokenSource();
        var running = harness.RunAsync(autoRestart: false, stop.Token);
        Assert.Equal("started 1:0 2:1 3:2", await harness.ReadNextReportedEventAsync());
        Assert.Equal("ended 1: it cannot", await harness.ReadNextReportedEventAsync());

        await stop.CancelAsync();
        await running;
        Assert.Empty(harness.GetLifecycleCalls(1));
        Assert.Equal(["start", "stop", "dispose"], harness.GetLifecycleCalls(2));
    }

    /// <summary>Runs three fake members that exit on request, and records the reported events.</summary>
    private sealed class LocalClusterHarness : IClusterEventReporter
    {
        private readonly ConcurrentDictionary<int, FakeRunningMember> _runningMembers = new();
        private readonly Channel<string> _reportedEventMessages = Channel.CreateUnbounded<string>();
        private readonly ConcurrentQueue<(int Member, string Operation)> _lifecycleCalls = new();
        private int _lastProcessId;

        /// <summary>The ID of the member that fails to start, or 0 if all members start.</summary>
        public int MemberIdThatFailsToStart { get; init; }

        /// <summary>Returns the start, stop and dispose calls for a member, in order.</summary>
        public IEnumerable<string> GetLifecycleCalls(int member) =>
            _lifecycleCalls.Where(call => call.Member == member).Select(call => call.Operation);

        public Task RunAsync(bool autoRestart, CancellationToken stop) =>
            new LocalCluster(
                Members,
                StartMemberAsync,
                new MemberCommandLine("ordo.json", diskBytes: 0),
                this,
                new ClusterStartupMonitor(Members, NeverReadyAsync, this, new TestClock()),
                autoRestart
            ).RunAsync(stop);

        public void ExitMember(int member, string reason) => _runningMembers[member].Exit(reason);

        public async Task<string> ReadNextReportedEventAsync() =>
            await _reportedEventMessages.Reader.ReadAsync(TestContext.Current.CancellationToken);

        public void OnAllMembersStarted(IReadOnlyList<(ClusterFileMember Member, int ProcessId)> members) =>
            RecordReportedEvent(
                "started " + string.Join(' ', members.Select(member => $"{member.Member.Id}:{member.ProcessId}"))
            );

        public void OnQuorumReady(IReadOnlyList<ClusterFileMember> ready, IReadOnlyList<ClusterFileMember> late) =>
            RecordReportedEvent("ready");

        public void OnLateMemberReady(ClusterFileMember member) => RecordReportedEvent("joined");

        public void OnMemberExited(
            ClusterFileMember member,
            string reason,
            string restartCommand,
            TimeSpan? restartDelay
        ) =>
            RecordReportedEvent(
                $"ended {member.Id}: {reason}{(restartDelay is { } delay ? $", again in {delay.TotalMilliseconds} ms" : "")}"
            );

        public void OnMemberRestarted(ClusterFileMember member, int processId) =>
            RecordReportedEvent($"restarted {member.Id} as {processId}");

        private static Task NeverReadyAsync(ClusterFileMember member, CancellationToken stop) =>
            new TaskCompletionSource().Task.WaitAsync(stop);

        private void RecordReportedEvent(string message) => _reportedEventMessages.Writer.TryWrite(message);

        private Task<IRunningMember> StartMemberAsync(ClusterFileMember member)
        {
            if (member.Id == MemberIdThatFailsToStart)
            {
                throw new CommandException("it cannot");
            }

            _lifecycleCalls.Enqueue((member.Id, "start"));
            var runningMember = new FakeRunningMember(member.Id, ++_lastProcessId, _lifecycleCalls);
            _runningMembers[member.Id] = runningMember;
            return Task.FromResult<IRunningMember>(runningMember);
        }
    }

    private sealed class FakeRunningMember(
        int member,
        int processId,
        ConcurrentQueue<(int Member, string Operation)> lifecycleCalls
    ) : IRunningMember
    {
        private readonly TaskCompletionSource<string?> _exitReasonSource = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );

        public int ProcessId => processId;

        public Task<string?> ExitReasonTask => _exitReasonSource.Task;

        public void Exit(string? reason) => _exitReasonSource.TrySetResult(reason);

        public Task StopAsync()
        {
            lifecycleCalls.Enqueue((member, "stop"));
            Exit(null);
            return Task.CompletedTask;
        }

        public ValueTask DisposeAsync()
        {
            lifecycleCalls.Enqueue((member, "dispose"));
            return ValueTask.CompletedTask;
        }
    }
}
