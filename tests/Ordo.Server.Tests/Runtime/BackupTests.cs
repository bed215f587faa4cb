using System.Buffers;
using System.IO.Pipelines;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Etcd;
using Ordo.Server.Runtime;
using Ordo.Simulation;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Tests.Runtime;

/// <summary>An incomplete or corrupt backup is rejected, and restoring a valid one creates a new cluster.</summary>
[Tier(TestTier.Integration)]
public sealed class BackupTests
{
    private static readonly Guid ClusterId = new("11111111-2222-3333-4444-555555555555");
    private static readonly MemberId FirstMemberId = new(1);

    /// <remarks>Damage to the padding of a tar archive, or to some fields of its headers, has no effect.</remarks>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Truncated_or_corrupt_archive_is_rejected_unless_its_content_is_intact(bool isPipe)
    {
        var state = CreateState();
        var source = new InMemoryBackup(state);
        var manifest = source.Manifest with { ClusterId = ClusterId };
        var archive = Encode(manifest, source.Snapshots);
        AssertIntact(archive);
        for (var offset = 0; offset < archive.Length; offset++)
        {
            AssertRejectedOrIntact(archive[..offset]);
            archive[offset] ^= 1;
            AssertRejectedOrIntact(archive);
            archive[offset] ^= 1;
        }

        void AssertRejectedOrIntact(byte[] bytes)
        {
            var failure = Record.Exception(() => AssertIntact(bytes));
            if (failure is not (null or InvalidDataException))
            {
                Assert.Fail($"{failure}");
            }
        }

        void AssertIntact(byte[] bytes)
        {
            using var input = isPipe
                ? PipeReader.Create(new ReadOnlySequence<byte>(bytes)).AsStream()
                : new MemoryStream(bytes);
            var backup = BackupArchive.Open(input);
            var restored = InMemoryBackup.Load(backup);
            restored.VerifyHistory();
            Assert.Equal(manifest.Encode(), backup.Manifest.Encode());
            Assert.Equal(state.Hash, restored.Hash);
        }
    }

    [Theory]
    [InlineData("../member")]
    [InlineData("/etc/passwd")]
    [InlineData("C:\\file")]
    [InlineData("..")]
    public void Backup_whose_file_name_is_a_path_is_rejected(string name)
    {
        var snapshots = SnapshotStore.Open(new MemoryDisk(), identity: default);
        var file = snapshots.AddFile(SnapshotFile.StateName, writer =>
            new OrdoState().CreateSnapshot().WriteTo(writer.Write)
        );
        var manifest = new SnapshotManifest(1, 1, [file, file with { Name = name }]);
        var backup = Encode(new BackupManifest(ClusterId, Member: 1, DateTimeOffset.UnixEpoch, manifest), snapshots);

        Assert.Throws<InvalidDataException>(() => BackupArchive.Open(new MemoryStream(backup)));
    }

    [Fact]
    public void Restored_directory_belongs_to_a_new_cluster()
    {
        var disk = new MemoryDisk();
        var backup = new InMemoryBackup(CreateState()).LoadState();
        var configuration = ClusterRestore.PrepareNewCluster(
            backup,
            new MemberId(1),
            [2, 3],
            isSecure: true,
            DateTimeOffset.UnixEpoch
        );
        var clusterId = configuration.ClusterId;
        RestoreToDisk(disk, configuration, backup);
        Assert.NotEqual(Guid.Empty, clusterId);
        Assert.Throws<MemberInvariantException>(() => RestoreToDisk(disk, configuration, backup));

        using var directory = DataDirectories.Open(disk, "there", new MemberId(1));
        using var storage = directory.OpenStorage(TestStorage.SmallLog);
        var state = storage.RecoveredState.StateMachineState;
        Assert.True(state.Sequences.TryGet("a", out var sequence));
        Assert.True(sequence.IsSuspended);
        Assert.True(state.Sequences.AreNewNamesSuspended);
        Assert.True(directory.Identity.Configuration!.RequiresPeerTls);
        Assert.Equal(
            (clusterId, 3, 2),
            (
                directory.Identity.Configuration!.ClusterId,
                directory.Identity.Configuration.Members.Count,
                directory.Identity.Configuration.Members.Count(entry => entry.IsWaitingToJoin)
            )
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Audit_records_of_a_restore_follow_those_of_the_backup_and_survive_a_power_loss(bool usesEtcd)
    {
        var (disk, lost, now) = (new MemoryDisk(), new OrdoState(), DateTimeOffset.UnixEpoch);
        AccessRule[] admin = [new(Permission.Admin, "")];
        ClusterRestore.ApplyUserChanges(lost, [new CreateUserCommand("old", default, admin)], now);
        using (var restore = DataDirectories.BeginRestore(disk, "there"))
        {
            var state = new InMemoryBackup(lost).ImportState(restore);
            ClusterRestore.ApplyUserChanges(state, [new CreateUserCommand("new", default, admin)], now);
            var backend = usesEtcd ? new EtcdLogBackendFactory() : null;
            var cluster = ClusterRestore.PrepareNewCluster(state, FirstMemberId, [2], isSecure: false, now, backend);
            restore.WriteMemberFiles(FirstMemberId, cluster, state, TestStorage.SmallLog);
            restore.Complete();
        }

        disk.SimulatePowerLoss(new SeededRandom(1));

        using var directory = DataDirectories.Open(disk, "there", FirstMemberId);
        using var storage = directory.OpenStorage(TestStorage.SmallLog);
        var restored = storage.RecoveredState.StateMachineState;
        restored.VerifyHistory();
        var records = restored.Audit.ReadPage(Principal.System, new AuditQuery(), limit: 10)!.Records;
        Assert.Equal(["user.create", "user.create", "cluster.restore"], records.Select(record => record.Action));
    }

    /// <summary>A peer without a certificate could otherwise send a configuration with another first admin.</summary>
    [Fact]
    public void Cluster_restored_on_etcd_requires_TLS_from_its_peers_if_it_has_certificates()
    {
        var state = CreateState();

        var configuration = ClusterRestore.PrepareNewCluster(
            state,
            FirstMemberId,
            [],
            isSecure: true,
            DateTimeOffset.UnixEpoch,
            new EtcdLogBackendFactory()
        );

        Assert.True(configuration.RequiresPeerTls);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Interrupted_restore_is_detected_and_can_be_repeated(bool usesEtcd)
    {
        var state = CreateState();
        var configuration = ClusterRestore.PrepareNewCluster(
            state,
            FirstMemberId,
            [],
            isSecure: false,
            DateTimeOffset.UnixEpoch,
            usesEtcd ? new EtcdLogBackendFactory() : null
        );
        var isFinished = false;
        for (var operations = 0; !isFinished; operations++)
        {
            foreach (var losesPower in new[] { false, true })
            {
                var disk = new MemoryDisk();
                using (var restore = DataDirectories.BeginRestore(disk, "there"))
                {
                    disk.InjectFailureUntilRestart(operations);
                    isFinished = Record.Exception(() => FinishRestore(restore, configuration, state)) is null;
                }

                if (losesPower)
                {
                    disk.SimulatePowerLoss(new SeededRandom((ulong)operations));
                }
                else
                {
                    disk.SimulateProcessKill();
                }

                if (
                    Record.Exception(() => DataDirectories.Open(disk, "there", FirstMemberId).Dispose()) is
                    { } rejection
                )
                {
                    Assert.Contains("did not finish", rejection.Message, StringComparison.Ordinal);
                    RestoreToDisk(disk, configuration, state);
                }

                using var directory = DataDirectories.Open(disk, "there", FirstMemberId);
                using var storage = directory.OpenStorage(TestStorage.SmallLog);
                var restored = storage.RecoveredState.StateMachineState;
                Assert.Equal(state.Hash, restored.Hash);
                Assert.Single(restored.History.Reader.ReadAll(HistoryTable.ExpiringKeys));
            }
        }
    }

    [Theory]
    [InlineData("member")]
    [InlineData("member", "wal-")]
    public void Rejects_a_directory_with_data_but_no_identity_file(params string[] deletedPrefixes)
    {
        var state = CreateState();
        var disk = new MemoryDisk();
        RestoreToDisk(
            disk,
            ClusterRestore.PrepareNewCluster(state, FirstMemberId, [], isSecure: false, DateTimeOffset.UnixEpoch),
            state
        );
        foreach (
            var name in disk.ListFiles()
                .Where(name => deletedPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)))
        )
        {
            disk.DeleteFile(name);
        }

        var files = disk.ListFiles();
        var rejection = Assert.Throws<MemberInvariantException>(() =>
            DataDirectories.Open(disk, "there", FirstMemberId)
        );
        Assert.Contains("'member' is missing", rejection.Message, StringComparison.Ordinal);
        Assert.Equal(files, disk.ListFiles());
    }

    private static void RestoreToDisk(MemoryDisk disk, ClusterConfiguration configuration, OrdoState state)
    {
        using var restore = DataDirectories.BeginRestore(disk, "there");
        FinishRestore(restore, configuration, state);
    }

    private static void FinishRestore(PendingRestore restore, ClusterConfiguration configuration, OrdoState state)
    {
        var imported = new InMemoryBackup(state).ImportState(restore);
        restore.WriteMemberFiles(FirstMemberId, configuration, imported, walOptions: TestStorage.SmallLog);
        restore.Complete();
    }

    private static OrdoState CreateState()
    {
        var state = new OrdoState();
        var command = new ByteWriter();
        CommandCodec.Encode(
            command,
            new Origin(new MemberId(1), 1, 1),
            1,
            sessionRequestId: null,
            new NextIdsCommand("a", IdempotencyKey: "k")
        );
        state.Apply(command.WrittenSpan);
        return state;
    }

    private static byte[] Encode(BackupManifest manifest, SnapshotStore files) =>
        [.. BackupArchive.Encode(manifest, files, []).SelectMany(chunk => chunk.ToArray())];
}
