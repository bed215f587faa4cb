using Ordo.Machine;
using Ordo.State;
using Ordo.Storage;

namespace Ordo.Node.Hosting.Tests;

/// <summary>A backup is whole or refused, and another cluster begins with it.</summary>
public sealed class BackupTests
{
    private static readonly Guid Cluster = new("11111111-2222-3333-4444-555555555555");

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
        MemberDirectory.Restore(disk, "there", new MemberId(1), roster, backup);
        Assert.NotEqual(Cluster, cluster);
        Assert.Throws<MemberInvariantException>(() =>
            MemberDirectory.Restore(disk, "there", new MemberId(1), roster, backup)
        );

        using var directory = MemberDirectory.Open(disk, "there", new MemberId(1));
        using var storage = directory.OpenStorage(new WalOptions());
        var state = storage.Recovered.State;
        Assert.True(state.Sequences.TryGet("a", out var sequence));
        Assert.Equal(41, sequence.Last);
        Assert.NotNull(state.Sequences.BackupMs);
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
