using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Tests.Runtime;

/// <summary>The host completes every pending request, regardless of why the member stops.</summary>
[Tier(TestTier.Integration)]
public sealed class MemberHostTests : IDisposable
{
    private const int RecordHeaderBytes = 32;

    private static readonly TimeSpan LongRequestDeadline = TimeSpan.FromHours(1);

    private readonly MemoryDisk _disk = new();
    private readonly RecordingLogger _logger = new();
    private readonly TestClock _clock = new();

    [Fact]
    public async Task Stops_despite_a_hung_identity_write()
    {
        var cancellation = TestContext.Current.CancellationToken;
        var disk = new ObservableDisk(_disk);
        var host = await InitializeDirectoryAndStartHostAsync(members: 3, disk);
        var pending = SubmitNextIdAsync(host);
        var rollback = CreatePeerHandshake(host, new IncarnationRecord(ulong.MaxValue, RecordNumber: 1));
        var (flushStarted, resumeFlush) = (CreateCompletionSource(), CreateCompletionSource());
        var handshakeThread = new Thread(() => host.Peers.HandleHandshake(rollback)) { IsBackground = true };
        disk.OnFlush = () =>
        {
            if (Thread.CurrentThread == handshakeThread)
            {
                flushStarted.TrySetResult();
                resumeFlush.Task.Wait(cancellation);
            }
        };
        handshakeThread.Start();
        try
        {
            await flushStarted.Task.WaitOrTimeoutAsync();
            var disposal = host.DisposeAsync().AsTask();
            await Eventually.TrueAsync("the host stops", () =>
            {
                // A timer of the member can block behind the hung write, so it must not fire on this thread.
                _ = Task.Run(() => _clock.Advance(TestClockExtensions.LongStep), cancellation);
                return disposal.IsCompletedSuccessfully;
            });
            Assert.NotNull((await pending.WaitOrTimeoutAsync()).Failure);
            Assert.Throws<DirectoryLockedException>(() => StorageLock.Acquire(_disk));
        }
        finally
        {
            resumeFlush.SetResult();
        }

        await Eventually.TrueAsync("the directory is free", () => _disk.TryLockFile(StorageLock.FileName) is not null);
    }

    [Fact]
    public async Task Failed_read_of_the_history_makes_the_member_reject_requests()
    {
        await using var host = await InitializeDirectoryAndStartHostAsync(members: 3);
        var pending = SubmitNextIdAsync(host);

        var failed = await host.ReadAsync<bool>(
            _ => throw new HistoryReadException("Bad."),
            local: true,
            LongRequestDeadline
        );
        var next = await host.ReadAsync(_ => true, local: true, LongRequestDeadline);

        Assert.Equal(Member.HistoryDamagedFailure, failed.Failure);
        Assert.Equal(Member.HistoryDamagedFailure, next.Failure);
        Assert.Equal(Member.HistoryDamagedFailure, (await pending).Failure);
        await _clock.SkipUntilAsync(host.StopAsync());
        Assert.Equal(1, host.Metrics.CorruptionRepairCount);
    }

    [Fact]
    public async Task Stopping_fails_requests_that_wait_for_a_leader()
    {
        await using var host = await InitializeDirectoryAndStartHostAsync(members: 3);
        var command = SubmitNextIdAsync(host);
        var read = host.ReadAsync(_ => true, local: false, LongRequestDeadline);
        // After this read, the event loop has received both earlier requests.
        await host.ReadAsync(_ => true, local: true, LongRequestDeadline);
        await _clock.SkipUntilAsync(host.StopAsync());
        Assert.Equal(FailureKind.Unavailable, (await command.WaitOrTimeoutAsync()).Failure!.Value.Kind);
        Assert.NotNull((await read.WaitOrTimeoutAsync()).Failure);
        Assert.Null(await host.StopReasonTask);
    }

    /// <summary>When the disk fails, one command is being flushed and another is still in the inbox.</summary>
    [Fact]
    public async Task Disk_failure_fails_in_flight_and_queued_commands()
    {
        var observableDisk = new ObservableDisk(_disk);
        await using var host = await InitializeDirectoryAndStartHostAsync(members: 1, observableDisk);
        Assert.Equal(1, (await SubmitNextIdAsync(host)).Result.GetPayload<IssuedIds>().FirstId);

        var (flushStarted, failFlush) = (CreateCompletionSource(), new ManualResetEventSlim());
        observableDisk.OnFlush = () =>
        {
            flushStarted.TrySetResult();
            failFlush.Wait();
            throw new IOException("The disk is gone.");
        };
        var inFlight = SubmitNextIdAsync(host);
        await flushStarted.Task.WaitOrTimeoutAsync();

        var (stepStarted, resumeStep) = (CreateCompletionSource(), new ManualResetEventSlim());
        var blockingRead = host.ReadAsync(
            _ =>
            {
                stepStarted.TrySetResult();
                resumeStep.Wait();
                return true;
            },
            local: true,
            LongRequestDeadline
        );
        await stepStarted.Task.WaitOrTimeoutAsync();
        var queued = SubmitNextIdAsync(host);
        failFlush.Set();
        Assert.Contains("The disk is gone.", await host.StopReasonTask.WaitOrTimeoutAsync(), StringComparison.Ordinal);
        resumeStep.Set();

        Assert.Equal(FailureKind.OutcomeUnknown, (await inFlight.WaitOrTimeoutAsync()).Failure!.Value.Kind);
        Assert.Equal(FailureKind.Unavailable, (await queued.WaitOrTimeoutAsync()).Failure!.Value.Kind);
        Assert.True((await blockingRead).Value);
        var afterStop = await SubmitNextIdAsync(host);
        Assert.Equal(FailureKind.Unavailable, afterStop.Failure?.Kind);
    }

    [Fact]
    public async Task Sole_voter_refuses_to_start_with_a_corrupt_last_record()
    {
        await using (var first = await InitializeDirectoryAndStartHostAsync(members: 1))
        {
            Assert.Null((await SubmitNextIdAsync(first)).Failure);
            await _clock.SkipUntilAsync(first.StopAsync());
        }

        var record = DamageLastRecord(RecordHeaderBytes);
        var damaged = _disk.ReadAllBytes(record.FileName);

        await using var host = new MemberHost(CreateHostOptions(members: 1), _logger, _disk);
        host.Start();

        var reason = await host.StopReasonTask.WaitOrTimeoutAsync();
        Assert.Contains($"record {record.RecordNumber} does not match", reason, StringComparison.Ordinal);
        Assert.Contains("run 'ordo cluster recover'", reason, StringComparison.Ordinal);
        Assert.Equal(damaged, _disk.ReadAllBytes(record.FileName));
        using var import = new SnapshotImport(new MemoryDisk(), SimpleHistoryStore.Open);
        Assert.Equal(0, MemberRecovery.Read(_disk.Copy(), "data", import).DroppedEntryCount);
    }

    [Theory]
    [InlineData(1, 4, "This is normal after a crash")]
    [InlineData(3, RecordHeaderBytes, "An interrupted write cannot explain the damage")]
    public async Task Any_other_invalid_last_record_is_discarded_with_a_warning(int members, int offset, string advice)
    {
        await using (var first = await InitializeDirectoryAndStartHostAsync(members))
        {
            await _clock.SkipUntilAsync(first.StopAsync());
        }

        var record = DamageLastRecord(offset);

        await using var host = await StartHostOnExistingDirectoryAsync(members);

        var warning = Assert.Single(_logger.GetMessages(LogLevel.Warning), line =>
            line.StartsWith($"Discarded the invalid last log record {record.RecordNumber} ", StringComparison.Ordinal)
        );
        Assert.Contains(advice, warning, StringComparison.Ordinal);
        await _clock.SkipUntilAsync(host.StopAsync());
    }

    [Fact]
    public async Task Invalid_command_throws_without_stopping_the_member()
    {
        await using var host = await InitializeDirectoryAndStartHostAsync(members: 1);
        await Assert.ThrowsAsync<ArgumentException>(() =>
            host.SubmitAsync(Principal.System, new NextIdsCommand("a", Count: -1), session: null, LongRequestDeadline)
        );
        Assert.Equal(1, (await SubmitNextIdAsync(host)).Result.GetPayload<IssuedIds>().FirstId);
    }

    [Fact]
    public async Task Peer_of_another_cluster_is_rejected_and_logged_once_a_minute()
    {
        await using var host = await InitializeDirectoryAndStartHostAsync(members: 3);
        var foreignIdentity = CreateDirectoryIdentities(3)[1];
        var handshake = new Handshake(
            new MemberId(2),
            new MemberId(1),
            foreignIdentity.DirectoryId,
            foreignIdentity.Configuration
        );
        for (var attempt = 0; attempt < 5; attempt++)
        {
            Assert.NotNull(host.Peers.HandleHandshake(handshake));
        }

        var line = Assert.Single(GetPeerRejectionWarnings());
        Assert.Contains($"{foreignIdentity.Configuration!.ClusterId}", line, StringComparison.Ordinal);
        Assert.EndsWith("is data.", line, StringComparison.Ordinal);
        Assert.Contains("belongs to cluster", host.PeerRejectionReason, StringComparison.Ordinal);

        _clock.Advance(TimeSpan.FromSeconds(61));
        host.Peers.HandleHandshake(handshake);
        Assert.Equal(2, GetPeerRejectionWarnings().Count);
        Assert.Null(host.Peers.HandleHandshake(CreatePeerHandshake(host, default)));
        Assert.Null(host.PeerRejectionReason);
    }

    [Fact]
    public async Task Rejects_a_peer_below_the_cluster_feature_level()
    {
        await using var host = await InitializeDirectoryAndStartHostAsync(members: 1);
        var handshake = new Handshake(
            new MemberId(2),
            new MemberId(1),
            Guid.NewGuid(),
            SenderConfiguration: null,
            MaxFeatureLevel: OrdoModules.MaxFeatureLevel
        );
        // The host rejects outdated peers only after it knows which feature level the cluster requires. It learns that
        // level in the first step of its event loop. This read waits for that step.
        await host.ReadAsync(state => state.Position, local: false, LongRequestDeadline);
        Assert.DoesNotContain("Update Ordo", host.Peers.HandleHandshake(handshake), StringComparison.Ordinal);

        var outdatedHandshake = handshake with { MaxFeatureLevel = FeatureLevel.Initial };
        Assert.Contains("Update Ordo", host.Peers.HandleHandshake(outdatedHandshake), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Member_with_a_rolled_back_directory_stays_inactive_across_restarts()
    {
        MemoryDisk copy;
        IncarnationRecord acknowledged;
        await using (var host = await InitializeDirectoryAndStartHostAsync(members: 3))
        {
            copy = _disk.Copy();
        }

        await using (var host = await StartHostOnExistingDirectoryAsync(members: 3))
        {
            acknowledged = Assert.IsType<IncarnationRecord>(
                DataDirectories.Open(_disk.Copy(), "data", new MemberId(1)).Identity.Incarnations[^1]
            );
        }

        copy.SimulateProcessKill();
        await using (var host = await StartHostOnExistingDirectoryAsync(members: 3, copy))
        {
            var pendingCommand = SubmitNextIdAsync(host);
            Assert.NotNull(host.Peers.HandleHandshake(CreatePeerHandshake(host, acknowledged)));
            Assert.Equal(FailureKind.Unavailable, (await pendingCommand).Failure!.Value.Kind);
            await AssertUnavailableAsync(host, "older copy");
            Assert.Contains("older copy", Assert.Single(_logger.GetMessages(LogLevel.Error)), StringComparison.Ordinal);
            Assert.Equal(DirectoryState.RolledBack, host.DirectoryState);
            Assert.False(host.StopReasonTask.IsCompleted);
        }

        await using (var host = new MemberHost(CreateHostOptions(3), _logger, copy))
        {
            host.Start();
            await AssertUnavailableAsync(host, "older copy");
        }

        await using var upToDateHost = await StartHostOnExistingDirectoryAsync(members: 3);
        Assert.Null(upToDateHost.Peers.HandleHandshake(CreatePeerHandshake(upToDateHost, acknowledged)));
    }

    [Fact]
    public async Task Corrupt_directory_is_reset_only_when_a_new_generation_is_expected()
    {
        await (await InitializeDirectoryAndStartHostAsync(members: 3)).DisposeAsync();
        _disk.FlipBits("wal-0000000000000001.log", 100, 1);
        await using var host = await StartHostOnExistingDirectoryAsync(members: 3);
        var corruptHandshake = host.Peers.CreateOutgoingHandshake(new MemberId(2));
        Assert.True(corruptHandshake.IsSenderDirectoryCorrupt);
        Assert.NotNull(host.Peers.HandleHandshake(CreatePeerHandshake(host, default)));
        await AssertUnavailableAsync(host, "is damaged at offset 64");
        Assert.Contains("wal-0000000000000001.log", _disk.ListFiles());

        var nextConfiguration = corruptHandshake.SenderConfiguration!.WithMember(
            corruptHandshake.SenderConfiguration[1]! with
            {
                Id = new MemberId(1, Generation: 1),
                DirectoryId = Guid.Empty,
                IsVoter = false,
            }
        );
        host.Peers.HandleHandshake(CreatePeerHandshake(host, default) with { SenderConfiguration = nextConfiguration });
        await _logger.WaitForMessageAsync(LogLevel.Warning, "The member rejoins with an empty directory");
        var resetHandshake = host.Peers.CreateOutgoingHandshake(new MemberId(2));
        Assert.Equal(
            (null, false, false),
            (
                resetHandshake.SenderConfiguration,
                resetHandshake.IsSenderDirectoryCorrupt,
                resetHandshake.DirectoryId == corruptHandshake.DirectoryId
            )
        );

        host.Peers.HandleHandshake(
            new Handshake(
                new MemberId(2),
                new MemberId(1),
                nextConfiguration[2]!.DirectoryId,
                nextConfiguration.WithMember(nextConfiguration[1]! with { DirectoryId = resetHandshake.DirectoryId }),
                default(IncarnationRecord)
            )
        );
        await _logger.WaitForMessageAsync(LogLevel.Information, "Member 1 has joined cluster");
        Assert.Equal(DirectoryState.Joined, host.DirectoryState);
    }

    [Fact]
    public async Task Corrupt_directory_needed_for_quorum_stops_the_member_and_is_preserved()
    {
        await (await InitializeDirectoryAndStartHostAsync(members: 1)).DisposeAsync();
        _disk.FlipBits("wal-0000000000000001.log", 100, 1);
        await using var host = new MemberHost(CreateHostOptions(1), _logger, _disk);
        host.Start();
        Assert.Contains(
            "is damaged at offset 64",
            await host.StopReasonTask.WaitOrTimeoutAsync(),
            StringComparison.Ordinal
        );
        Assert.Contains("wal-0000000000000001.log", _disk.ListFiles());
    }

    [Fact]
    public async Task Stops_despite_a_hung_disk_and_unlocks_the_directory_when_it_recovers()
    {
        var observableDisk = new ObservableDisk(_disk);
        var host = await InitializeDirectoryAndStartHostAsync(members: 1, observableDisk);
        Assert.Equal(1, (await SubmitNextIdAsync(host)).Result.GetPayload<IssuedIds>().FirstId);
        var (flushStarted, resumeFlush) = (CreateCompletionSource(), new ManualResetEventSlim());
        observableDisk.OnFlush = () =>
        {
            flushStarted.TrySetResult();
            resumeFlush.Wait();
        };
        var inFlight = SubmitNextIdAsync(host);
        await flushStarted.Task.WaitOrTimeoutAsync();
        await _clock.SkipUntilAsync(host.DisposeAsync().AsTask());
        Assert.Equal(FailureKind.OutcomeUnknown, (await inFlight.WaitOrTimeoutAsync()).Failure!.Value.Kind);
        Assert.Throws<DirectoryLockedException>(() => StorageLock.Acquire(_disk));

        resumeFlush.Set();
        await host.DirectoryReleasedTask;
        Assert.NotNull(_disk.TryLockFile(StorageLock.FileName));
    }

    /// <summary>Counts how often a command's outcome is reported.</summary>
    private sealed class CountingCallback : ICommandCallback
    {
        public int CallCount { get; private set; }

        public void OnCompleted(in CommandResult result, ulong position) => CallCount++;

        public void OnFailed(in Failure failure) => CallCount++;
    }

    [Fact]
    public async Task Failed_step_notifies_every_caller_exactly_once()
    {
        await using var host = await InitializeDirectoryAndStartHostAsync(members: 3);
        var (stepStarted, resumeStep) = (CreateCompletionSource(), new ManualResetEventSlim());
        var blockingRead = host.ReadAsync(
            _ =>
            {
                stepStarted.TrySetResult();
                resumeStep.Wait();
                return true;
            },
            local: true,
            LongRequestDeadline
        );
        await stepStarted.Task.WaitOrTimeoutAsync();

        var callers = new CountingCallback[] { new(), new(), new() };
        var term = new Term(1000);
        Assert.Null(
            host.TrySubmit(callers[0], Principal.System, new NextIdsCommand("a"), session: null, LongRequestDeadline)
        );
        await host.Peers.HandleMessageAsync(new MemberId(2), new Heartbeat(term, default, 1));
        Assert.Null(
            host.TrySubmit(callers[1], Principal.System, new NextIdsCommand("a"), session: null, LongRequestDeadline)
        );
        await host.Peers.HandleMessageAsync(new MemberId(3), new Heartbeat(term, default, 1));
        Assert.Null(
            host.TrySubmit(callers[2], Principal.System, new NextIdsCommand("a"), session: null, LongRequestDeadline)
        );
        resumeStep.Set();
        Assert.True((await blockingRead).Value);
        Assert.Contains("Two leaders", await host.StopReasonTask.WaitOrTimeoutAsync(), StringComparison.Ordinal);
        await host.StopAsync();
        Assert.Equal([1, 1, 1], callers.Select(caller => caller.CallCount));
    }

    [Fact]
    public async Task Startup_on_a_full_disk_resumes_when_space_is_freed()
    {
        await (await InitializeDirectoryAndStartHostAsync(members: 1)).DisposeAsync();
        _disk.CapacityBytes = 0;
        await using var host = new MemberHost(CreateHostOptions(1), _logger, _disk);
        host.Start();
        Assert.Equal(FailureKind.Unavailable, (await SubmitNextIdAsync(host)).Failure!.Value.Kind);
        _disk.CapacityBytes = long.MaxValue;
        await _clock.RunUntilAsync(host.StartupFinishedTask);
        Assert.Equal(1, (await SubmitNextIdAsync(host)).Result.GetPayload<IssuedIds>().FirstId);
    }

    [Fact]
    public async Task Unreachable_peer_logs_one_warning()
    {
        await using var host = await InitializeDirectoryAndStartHostAsync(members: 2);
        await _logger.WaitForMessageAsync(LogLevel.Debug, "Not connected to member 2");
        Assert.Empty(_logger.GetMessages(LogLevel.Warning));
        await _clock.SkipUntilAsync(_logger.WaitForMessageAsync(LogLevel.Warning, "has been unreachable"));
        for (var attempt = 0; attempt < 3; attempt++)
        {
            await _clock.RunUntilAsync(_clock.WaitForTimerAsync(PeerLink.MaxRetryDelay));
            _clock.Advance(PeerLink.MaxRetryDelay);
        }

        Assert.Single(_logger.GetMessages(LogLevel.Warning));
    }

    [Fact]
    public async Task New_directory_logs_one_warning_and_none_about_other_new_members()
    {
        await using var host = new MemberHost(CreateHostOptions(3), _logger, new MemoryDisk());
        host.Start();
        Assert.Contains(
            "ordo cluster init",
            Assert.Single(_logger.GetMessages(LogLevel.Warning)),
            StringComparison.Ordinal
        );

        Assert.NotNull(
            host.Peers.HandleHandshake(
                new Handshake(new MemberId(2), new MemberId(1), Guid.NewGuid(), SenderConfiguration: null)
            )
        );
        Assert.Single(_logger.GetMessages(LogLevel.Warning));
        Assert.Null(host.PeerRejectionReason);
    }

    public void Dispose() => _logger.Dispose();

    private static Task<CommandOutcome> SubmitNextIdAsync(MemberHost host) =>
        host.SubmitAsync(Principal.System, new NextIdsCommand("a"), session: null, LongRequestDeadline);

    private static async Task AssertUnavailableAsync(MemberHost host, string cause)
    {
        var failure = (await SubmitNextIdAsync(host)).Failure!.Value;
        Assert.Equal(FailureKind.Unavailable, failure.Kind);
        Assert.Contains(cause, failure.Reason, StringComparison.Ordinal);
    }

    /// <summary>Flips a bit of the last record that has a payload, and erases any tail marker after it.</summary>
    private ScannedRecord DamageLastRecord(int offset)
    {
        var record = LogInspector.Read(_disk).OfType<ScannedRecord>().Last(scanned => !scanned.Payload.IsEmpty);
        var segment = _disk.ReadAllBytes(record.FileName);
        segment[record.Offset + offset] ^= 1;
        segment.AsSpan(record.Position.EndOffset).Clear();
        _disk.SetFileContent(record.FileName, segment);
        return record;
    }

    private async Task<MemberHost> InitializeDirectoryAndStartHostAsync(int members, IDisk? disk = null)
    {
        using (var directory = DataDirectories.Open(_disk, "data", new MemberId(1)))
        {
            directory.UpdateIdentity(CreateDirectoryIdentities(members)[0]);
        }

        return await StartHostOnExistingDirectoryAsync(members, disk);
    }

    private async Task<MemberHost> StartHostOnExistingDirectoryAsync(int members, IDisk? disk = null)
    {
        var host = new MemberHost(CreateHostOptions(members), _logger, disk ?? _disk);
        host.Start();
        await (members == 1 ? host.StartupFinishedTask : _clock.RunUntilAsync(host.StartupFinishedTask));
        return host;
    }

    private static IReadOnlyList<DirectoryIdentity> CreateDirectoryIdentities(int members) =>
        DirectoryIdentity.CreateForNewCluster(
            Guid.NewGuid(),
            [.. Enumerable.Range(1, members).Select(id => new MemberId(id))],
            Guid.NewGuid
        );

    /// <summary>
    /// Creates a handshake from member 2 to member 1. In it, member 2 reports the latest process start and log record
    /// of member 1 that it knows about. Member 1 compares the report with its disk to detect lost data.
    /// </summary>
    private static Handshake CreatePeerHandshake(MemberHost host, IncarnationRecord lastKnownIncarnation)
    {
        var identity = GetDirectoryIdentity(host);
        return new Handshake(
            new MemberId(2),
            new MemberId(1),
            identity.Configuration![2]!.DirectoryId,
            identity.Configuration,
            lastKnownIncarnation
        );
    }

    private static DirectoryIdentity GetDirectoryIdentity(MemberHost host)
    {
        var handshake = host.Peers.CreateOutgoingHandshake(new MemberId(2));
        return new DirectoryIdentity(handshake.From, handshake.DirectoryId, handshake.SenderConfiguration);
    }

    /// <summary>Creates the options of member 1. The peer addresses are unreachable.</summary>
    private OrdoMemberOptions CreateHostOptions(int members) =>
        new()
        {
            MemberId = 1,
            Clock = _clock,
            Members =
            [
                .. Enumerable
                    .Range(1, members)
                    .Select(id => new ClusterFileMember(id, "127.0.0.1", ApiPort: id, PeerPort: 1, "data")),
            ],
            DataDirectory = "data",
        };

    private static TaskCompletionSource CreateCompletionSource() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private IReadOnlyList<string> GetPeerRejectionWarnings() =>
        [
            .. _logger
                .GetMessages(LogLevel.Warning)
                .Where(line => line.StartsWith("Rejected member", StringComparison.Ordinal)),
        ];
}
