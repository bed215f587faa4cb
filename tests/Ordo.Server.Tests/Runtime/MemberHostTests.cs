using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Tests.Runtime;

/// <summary>The shell answers everybody, whatever ends the member.</summary>
public sealed class MemberHostTests : IDisposable
{
    private static readonly TimeSpan LongDeadline = TimeSpan.FromHours(1);

    private readonly MemoryDisk _disk = new();
    private readonly LoggedLines _lines = new();
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task Who_waits_for_a_leader_when_the_member_stops_gets_an_answer()
    {
        await using var host = Start(members: 3);
        var command = host.SubmitAsync(Principal.System, new NextCommand("a"), session: null, LongDeadline);
        var read = host.ReadAsync(_ => true, local: false, LongDeadline);
        await host.ReadAsync(_ => true, local: true, LongDeadline); // By now both were turned.
        await host.StopAsync();
        Assert.Equal(
            FailureKind.NotDone,
            (await command.WaitAsync(Reports.Limit, TestContext.Current.CancellationToken)).Failure!.Value.Kind
        );
        Assert.NotNull((await read.WaitAsync(Reports.Limit, TestContext.Current.CancellationToken)).Failure);
        Assert.Null(await host.Ended);
    }

    /// <summary>
    /// One command is on its way to the disk, another one was not looked at yet, when the disk fails.
    /// </summary>
    [Fact]
    public async Task Commands_before_and_behind_a_failure_of_the_disk_get_an_answer()
    {
        var watched = new WatchedDisk(_disk);
        await using var host = Start(members: 1, watched);
        Assert.Equal(
            1,
            (await host.SubmitAsync(Principal.System, new NextCommand("a"), session: null, LongDeadline)).Result.First
        );

        var (flushes, fail) = (NewSignal(), new ManualResetEventSlim());
        watched.OnFlush = () =>
        {
            flushes.TrySetResult();
            fail.Wait();
            throw new IOException("The disk is gone.");
        };
        var under = host.SubmitAsync(Principal.System, new NextCommand("a"), session: null, LongDeadline);
        await flushes.Task.WaitAsync(Reports.Limit, TestContext.Current.CancellationToken);

        var (turning, goOn) = (NewSignal(), new ManualResetEventSlim());
        var holding = host.ReadAsync(
            _ =>
            {
                turning.TrySetResult();
                goOn.Wait();
                return true;
            },
            local: true,
            LongDeadline
        );
        await turning.Task.WaitAsync(Reports.Limit, TestContext.Current.CancellationToken);
        var behind = host.SubmitAsync(Principal.System, new NextCommand("a"), session: null, LongDeadline);
        fail.Set();
        Assert.Contains(
            "The disk is gone.",
            await host.Ended.WaitAsync(Reports.Limit, TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
        goOn.Set();

        Assert.Equal(
            FailureKind.Unknown,
            (await under.WaitAsync(Reports.Limit, TestContext.Current.CancellationToken)).Failure!.Value.Kind
        );
        Assert.Equal(
            FailureKind.NotDone,
            (await behind.WaitAsync(Reports.Limit, TestContext.Current.CancellationToken)).Failure!.Value.Kind
        );
        Assert.True((await holding).Value);
        var late = await host.SubmitAsync(Principal.System, new NextCommand("a"), session: null, LongDeadline);
        Assert.Contains("stopping", late.Failure!.Value.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_that_breaks_a_rule_is_its_callers_mistake_and_the_member_goes_on()
    {
        await using var host = Start(members: 1);
        await Assert.ThrowsAsync<ArgumentException>(() =>
            host.SubmitAsync(Principal.System, new NextCommand("a", Count: -1), session: null, LongDeadline)
        );
        Assert.Equal(
            1,
            (await host.SubmitAsync(Principal.System, new NextCommand("a"), session: null, LongDeadline)).Result.First
        );
    }

    [Fact]
    public async Task A_peer_of_another_cluster_is_told_once_a_minute_and_shown_as_long_as_it_comes()
    {
        await using var host = Start(members: 3);
        var stranger = Formed(3)[1];
        var hello = new Hello(new MemberId(2), new MemberId(1), stranger.Mark, stranger.Roster);
        for (var dialed = 0; dialed < 5; dialed++)
        {
            Assert.NotNull(((IPeerHost)host).Take(hello));
        }

        var line = Assert.Single(Refusals());
        Assert.Contains($"{stranger.Roster!.Cluster}", line, StringComparison.Ordinal);
        Assert.EndsWith("is data.", line, StringComparison.Ordinal);
        Assert.Contains("belongs to cluster", host.LastRefusal, StringComparison.Ordinal);

        _time.Advance(TimeSpan.FromSeconds(61));
        ((IPeerHost)host).Take(hello);
        Assert.Equal(2, Refusals().Count);
        var own = MemberDirectoryOf(host);
        Assert.Null(
            ((IPeerHost)host).Take(
                new Hello(new MemberId(2), new MemberId(1), own.Roster![2]!.Mark, own.Roster, default(Incarnation))
            )
        );
        Assert.Null(host.LastRefusal);
    }

    [Fact]
    public async Task A_program_that_knows_less_than_the_cluster_uses_is_told_to_be_updated()
    {
        await using var host = Start(members: 1);
        var old = new Hello(new MemberId(2), new MemberId(1), Guid.NewGuid(), Roster: null, Level: FeatureLevel.First);
        Assert.DoesNotContain("Update it.", ((IPeerHost)host).Take(old), StringComparison.Ordinal);
        Assert.Equal(
            CommandStatus.Ok,
            (
                await host.SubmitAsync(
                    Principal.System,
                    new SetTopicCommand("news", default),
                    session: null,
                    LongDeadline
                )
            )
                .Result
                .Status
        );
        Assert.EndsWith("Update it.", ((IPeerHost)host).Take(old), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_over_an_older_copy_of_its_directory_takes_no_part_also_after_a_restart_until_the_newest_is_back()
    {
        MemoryDisk copy;
        Incarnation acknowledged;
        await using (var host = Start(members: 3))
        {
            copy = _disk.Copy();
        }

        await using (var host = StartAgain(members: 3))
        {
            acknowledged = Assert.IsType<Incarnation>(
                MemberDirectory.Open(_disk.Copy(), "data", new MemberId(1)).Identity.Starts[^1]
            );
        }

        copy.Kill();
        await using (var host = StartAgain(members: 3, copy))
        {
            var waits = host.SubmitAsync(Principal.System, new NextCommand("a"), session: null, LongDeadline);
            Assert.NotNull(((IPeerHost)host).Take(HelloOf(host, acknowledged)));
            Assert.Equal(FailureKind.NotDone, (await waits).Failure!.Value.Kind);
            Assert.Contains(
                "older copy",
                (await host.SubmitAsync(Principal.System, new NextCommand("a"), session: null, LongDeadline))
                    .Failure!
                    .Value
                    .Reason,
                StringComparison.Ordinal
            );
            Assert.Contains("older copy", Assert.Single(_lines.From(LogLevel.Error)), StringComparison.Ordinal);
            Assert.Equal(FormationState.OldCopy, host.FormationState);
            Assert.False(host.Ended.IsCompleted);
        }

        await using (var host = new MemberHost(Options(3), _lines, copy, _time))
        {
            host.Start();
            Assert.Contains(
                "older copy",
                (await host.SubmitAsync(Principal.System, new NextCommand("a"), session: null, LongDeadline))
                    .Failure!
                    .Value
                    .Reason,
                StringComparison.Ordinal
            );
        }

        await using var newest = StartAgain(members: 3);
        Assert.Null(((IPeerHost)newest).Take(HelloOf(newest, acknowledged)));
    }

    [Fact]
    public async Task A_damaged_directory_stays_as_it_is_until_another_one_is_awaited_and_then_the_member_begins_anew()
    {
        await Start(members: 3).DisposeAsync();
        _disk.FlipBits("wal-0000000000000001.log", 100, 1);
        await using var host = StartAgain(members: 3);
        var before = ((IPeerHost)host).HelloTo(new MemberId(2));
        Assert.True(before.IsDamaged);
        Assert.NotNull(((IPeerHost)host).Take(HelloOf(host, default)));
        Assert.Contains(
            "is damaged at offset 64",
            (await host.SubmitAsync(Principal.System, new NextCommand("a"), session: null, LongDeadline))
                .Failure!
                .Value
                .Reason,
            StringComparison.Ordinal
        );
        Assert.Contains("wal-0000000000000001.log", _disk.List());

        var awaited = before.Roster!.With(
            before.Roster[1]! with
            {
                Id = new MemberId(1, Life: 1),
                Mark = Guid.Empty,
                Votes = false,
            }
        );
        ((IPeerHost)host).Take(HelloOf(host, default) with { Roster = awaited });
        await _lines.WaitForAsync(LogLevel.Warning, "the member begins anew");
        var anew = ((IPeerHost)host).HelloTo(new MemberId(2));
        Assert.Equal((null, false, false), (anew.Roster, anew.IsDamaged, anew.Mark == before.Mark));

        ((IPeerHost)host).Take(
            new Hello(
                new MemberId(2),
                new MemberId(1),
                awaited[2]!.Mark,
                awaited.With(awaited[1]! with { Mark = anew.Mark }),
                default(Incarnation)
            )
        );
        await _lines.WaitForAsync(LogLevel.Information, "Member 1 has joined cluster");
        Assert.Equal(FormationState.Formed, host.FormationState);
    }

    [Fact]
    public async Task A_damaged_directory_without_which_there_is_no_majority_ends_the_member_and_is_left_alone()
    {
        await Start(members: 1).DisposeAsync();
        _disk.FlipBits("wal-0000000000000001.log", 100, 1);
        await using var host = new MemberHost(Options(1), _lines, _disk, _time);
        host.Start();
        Assert.Contains(
            "is damaged at offset 64",
            await host.Ended.WaitAsync(Reports.Limit, TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
        Assert.Contains("wal-0000000000000001.log", _disk.List());
    }

    [Fact]
    public async Task A_member_whose_disk_hangs_stops_and_lets_go_of_its_directory_once_the_disk_answers()
    {
        var watched = new WatchedDisk(_disk);
        var host = Start(members: 1, watched);
        Assert.Equal(
            1,
            (await host.SubmitAsync(Principal.System, new NextCommand("a"), session: null, LongDeadline)).Result.First
        );
        var (hangs, answers) = (NewSignal(), new ManualResetEventSlim());
        watched.OnFlush = () =>
        {
            hangs.TrySetResult();
            answers.Wait();
        };
        var under = host.SubmitAsync(Principal.System, new NextCommand("a"), session: null, LongDeadline);
        await hangs.Task.WaitAsync(Reports.Limit, TestContext.Current.CancellationToken);
        await host.DisposeAsync().AsTask().WaitAsync(Reports.Limit, TestContext.Current.CancellationToken);
        Assert.Equal(
            FailureKind.Unknown,
            (await under.WaitAsync(Reports.Limit, TestContext.Current.CancellationToken)).Failure!.Value.Kind
        );
        Assert.Throws<DirectoryLockedException>(() => StorageLock.Take(_disk));

        answers.Set();
        var began = Stopwatch.GetTimestamp();
        while (_disk.TryLock(StorageLock.FileName) is null)
        {
            Assert.True(Stopwatch.GetElapsedTime(began) < Reports.Limit, "The directory stays locked.");
            await Task.Yield();
        }
    }

    /// <summary>A caller that counts how often it is told.</summary>
    private sealed class Counting : ICommandCaller
    {
        public int Told { get; private set; }

        public void Done(in CommandResult result) => Told++;

        public void Failed(in Failure failure) => Told++;
    }

    [Fact]
    public async Task When_a_turn_breaks_everybody_is_told_once()
    {
        await using var host = Start(members: 3);
        var (turning, goOn) = (NewSignal(), new ManualResetEventSlim());
        var holding = host.ReadAsync(
            _ =>
            {
                turning.TrySetResult();
                goOn.Wait();
                return true;
            },
            local: true,
            LongDeadline
        );
        await turning.Task.WaitAsync(Reports.Limit, TestContext.Current.CancellationToken);

        var callers = new Counting[] { new(), new(), new() };
        var term = new Term(1000);
        Assert.Null(host.TrySubmit(callers[0], Principal.System, new NextCommand("a"), session: null, LongDeadline));
        await ((IPeerHost)host).TakeAsync(new MemberId(2), new Heartbeat(term, default, 1));
        Assert.Null(host.TrySubmit(callers[1], Principal.System, new NextCommand("a"), session: null, LongDeadline));
        await ((IPeerHost)host).TakeAsync(new MemberId(3), new Heartbeat(term, default, 1));
        Assert.Null(host.TrySubmit(callers[2], Principal.System, new NextCommand("a"), session: null, LongDeadline));
        goOn.Set();
        Assert.True((await holding).Value);
        Assert.Contains(
            "Two leaders",
            await host.Ended.WaitAsync(Reports.Limit, TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
        await host.StopAsync();
        Assert.Equal([1, 1, 1], callers.Select(caller => caller.Told));
    }

    [Fact]
    public async Task A_member_that_starts_on_a_full_disk_goes_on_when_there_is_room()
    {
        await Start(members: 1).DisposeAsync();
        _disk.CapacityBytes = 0;
        await using var host = new MemberHost(Options(1), _lines, _disk, _time);
        host.Start();
        Assert.Equal(
            FailureKind.NotDone,
            (await host.SubmitAsync(Principal.System, new NextCommand("a"), session: null, LongDeadline))
                .Failure!
                .Value
                .Kind
        );
        _disk.CapacityBytes = long.MaxValue;
        await host.Running.WaitAsync(Reports.Limit, TestContext.Current.CancellationToken);
        Assert.Equal(
            1,
            (await host.SubmitAsync(Principal.System, new NextCommand("a"), session: null, LongDeadline)).Result.First
        );
    }

    [Fact]
    public async Task A_peer_that_stays_out_of_reach_is_one_warning()
    {
        await using var host = Start(members: 2);
        await _lines.WaitForAsync(LogLevel.Debug, "Not connected to member 2");
        Assert.Empty(_lines.From(LogLevel.Warning));
        for (var waited = 0; waited < 3; waited++)
        {
            _time.Advance(TimeSpan.FromSeconds(6));
            await _lines.WaitForAsync(LogLevel.Warning, "Member 2 at 127.0.0.1:1 is out of reach for");
        }

        Assert.Single(_lines.From(LogLevel.Warning));
    }

    [Fact]
    public async Task A_new_directory_without_bootstrap_is_one_warning_and_with_it_none()
    {
        await using (var host = new MemberHost(Options(3), _lines, new MemoryDisk(), _time))
        {
            host.Start();
            Assert.Contains("--bootstrap", Assert.Single(_lines.From(LogLevel.Warning)), StringComparison.Ordinal);
        }

        await using var forming = new MemberHost(Options(3) with { Bootstrap = true }, _lines, new MemoryDisk(), _time);
        forming.Start();
        Assert.NotNull(
            ((IPeerHost)forming).Take(new Hello(new MemberId(2), new MemberId(1), Guid.NewGuid(), Roster: null))
        );
        Assert.Single(_lines.From(LogLevel.Warning));
        Assert.Null(forming.LastRefusal);
    }

    public void Dispose() => _lines.Dispose();

    private MemberHost Start(int members, IDisk? disk = null)
    {
        using (var directory = MemberDirectory.Open(_disk, "data", new MemberId(1)))
        {
            directory.Keep(Formed(members)[0]);
        }

        return StartAgain(members, disk);
    }

    private MemberHost StartAgain(int members, IDisk? disk = null)
    {
        var host = new MemberHost(Options(members), _lines, disk ?? _disk, _time);
        host.Start();
        host.Running.WaitAsync(Reports.Limit).GetAwaiter().GetResult();
        return host;
    }

    private static IReadOnlyList<DirectoryIdentity> Formed(int members) =>
        Formation.FormAtOnce(
            Guid.NewGuid(),
            [.. Enumerable.Range(1, members).Select(id => new MemberId(id))],
            Guid.NewGuid
        );

    /// <summary>What member 2 greets with when it remembers a start of this member.</summary>
    private static Hello HelloOf(MemberHost host, Incarnation remembered)
    {
        var own = MemberDirectoryOf(host);
        return new Hello(new MemberId(2), new MemberId(1), own.Roster![2]!.Mark, own.Roster, remembered);
    }

    private static DirectoryIdentity MemberDirectoryOf(MemberHost host)
    {
        var hello = ((IPeerHost)host).HelloTo(new MemberId(2));
        return new DirectoryIdentity(hello.From, hello.Mark, hello.Roster);
    }

    /// <summary>Options of member 1; nobody listens at the addresses of the others.</summary>
    private static MemberHostOptions Options(int members) =>
        new()
        {
            Self = 1,
            Members =
            [
                .. Enumerable
                    .Range(1, members)
                    .Select(id => new ConfiguredMember(id, new DnsEndPoint("127.0.0.1", 1), $"127.0.0.1:{id}")),
            ],
            DataDirectory = "data",
        };

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private IReadOnlyList<string> Refusals() =>
        [.. _lines.From(LogLevel.Warning).Where(line => line.StartsWith("Refused member", StringComparison.Ordinal))];
}
