using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Tests.Runtime;

/// <summary>A backup is whole or refused, and another cluster begins with it.</summary>
public sealed class BackupTests
{
    private static readonly Guid Cluster = new("11111111-2222-3333-4444-555555555555");
    private static readonly MemberId First = new(1);

    [Fact]
    public void What_is_written_is_read_again_and_anything_else_is_refused()
    {
        var backup = Backup(out var state);
        var (cluster, read) = BackupFile.Read(new MemoryStream(backup));
        Assert.Equal((Cluster, state.Hash), (cluster, read.Hash));
        for (var length = 0; length < backup.Length; length++)
        {
            Assert.Throws<InvalidDataException>(() => BackupFile.Read(new MemoryStream(backup[..length])));
        }

        for (var place = 0; place < backup.Length; place++)
        {
            backup[place] ^= 1;
            Assert.Throws<InvalidDataException>(() => BackupFile.Read(new MemoryStream(backup)));
            backup[place] ^= 1;
        }
    }

    [Fact]
    public void A_restored_directory_is_that_of_a_member_of_another_cluster()
    {
        var disk = new MemoryDisk();
        var backup = BackupFile.Read(new MemoryStream(Backup(out _))).State;
        var roster = RestoredCluster.Begin(
            backup,
            new MemberId(1),
            [2, 3],
            isSecure: true,
            [new ReleaseCommand("a", Above: 41)],
            DateTimeOffset.UnixEpoch
        );
        var cluster = roster.Cluster;
        Restore(disk, roster, backup);
        Assert.NotEqual(Cluster, cluster);
        Assert.Throws<MemberInvariantException>(() => Restore(disk, roster, backup));

        using var directory = MemberDirectory.Open(disk, "there", new MemberId(1));
        using var storage = directory.OpenStorage(new WalOptions());
        var state = storage.Recovered.State;
        Assert.True(state.Sequences.TryGet("a", out var sequence));
        Assert.Equal(41, sequence.Last);
        Assert.NotEmpty(state.Sequences.ListFences());
        Assert.True(directory.Identity.Roster!.IsSecure);
        Assert.Equal(
            (cluster, 3, 2),
            (
                directory.Identity.Roster!.Cluster,
                directory.Identity.Roster.Seats.Count,
                directory.Identity.Roster.Seats.Count(seat => seat.IsAwaited)
            )
        );
    }

    [Theory]
    [InlineData(null)]
    [InlineData("on-etcd")]
    public void An_interrupted_restore_is_never_taken_for_a_new_directory_and_can_be_repeated(string? etcdCluster)
    {
        Backup(out var state);
        var roster = RestoredCluster.Begin(
            state,
            First,
            [],
            isSecure: false,
            [],
            DateTimeOffset.UnixEpoch,
            etcdCluster
        );
        var isFinished = false;
        for (var operations = 0; !isFinished; operations++)
        {
            foreach (var losesPower in new[] { false, true })
            {
                var disk = new MemoryDisk();
                using (var restore = PendingRestore.Begin(disk, "there"))
                {
                    disk.FailAllAfter(operations);
                    isFinished = Record.Exception(() => Finish(restore, roster, state)) is null;
                }

                if (losesPower)
                {
                    disk.Crash(new SeededRandom((ulong)operations));
                }
                else
                {
                    disk.Kill();
                }

                if (Record.Exception(() => MemberDirectory.Open(disk, "there", First).Dispose()) is { } rejection)
                {
                    Assert.Contains("did not finish", rejection.Message, StringComparison.Ordinal);
                    Restore(disk, roster, state);
                }

                using var directory = MemberDirectory.Open(disk, "there", First);
                using var storage = directory.OpenStorage(new WalOptions());
                Assert.Equal(state.Hash, storage.Recovered.State.Hash);
            }
        }
    }

    [Theory]
    [InlineData("member")]
    [InlineData("member", "wal-")]
    public void A_directory_with_data_but_without_its_identity_is_not_taken_for_a_new_one(params string[] lost)
    {
        Backup(out var state);
        var disk = new MemoryDisk();
        Restore(disk, RestoredCluster.Begin(state, First, [], isSecure: false, [], DateTimeOffset.UnixEpoch), state);
        foreach (
            var name in disk.List().Where(name => lost.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)))
        )
        {
            disk.Delete(name);
        }

        var files = disk.List();
        var rejection = Assert.Throws<MemberInvariantException>(() => MemberDirectory.Open(disk, "there", First));
        Assert.Contains("'member' is missing", rejection.Message, StringComparison.Ordinal);
        Assert.Equal(files, disk.List());
    }

    private static void Restore(MemoryDisk disk, Roster roster, OrdoState state)
    {
        using var restore = PendingRestore.Begin(disk, "there");
        Finish(restore, roster, state);
    }

    private static void Finish(PendingRestore restore, Roster roster, OrdoState state)
    {
        restore.Write(First, roster, state);
        restore.Complete();
    }

    private static byte[] Backup(out OrdoState state)
    {
        state = new OrdoState();
        var command = new ByteWriter();
        CommandCodec.Encode(
            command,
            new Origin(new MemberId(1), 1, 1),
            1,
            session: null,
            new CreateSequenceCommand("a")
        );
        state.Apply(command.Written);
        var backup = new ByteWriter();
        BackupFile.Write(Cluster, state.Capture(), backup.Raw);
        return backup.ToArray();
    }
}
