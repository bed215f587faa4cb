using Ordo.Primitives;

namespace Ordo.Replication.Tests;

public sealed class JoinMachineTests
{
    private static readonly MemberId[] MemberIds = [new(1), new(2), new(3)];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Wiped_member_is_rejected(int wipedId)
    {
        var machines = CreateJoinedMachines();
        var wiped = CreateEmptyMachine(new MemberId(wipedId));
        var other = machines[wipedId == 1 ? 1 : 0];
        Assert.NotNull(wiped.HandleHandshake(other.CreateOutgoingHandshake(new MemberId(wipedId))));
        Assert.Equal(DirectoryState.DataLost, wiped.State);
        Assert.Equal(other.Identity.Configuration!.ClusterId, wiped.Identity.DiscoveredClusterId);
        Assert.Contains(
            "not the one",
            other.HandleHandshake(wiped.CreateOutgoingHandshake(other.Identity.Member))!.Reason,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void New_directory_does_not_join_a_cluster_with_another_log_backend()
    {
        var machines = CreateJoinedMachines();
        var identity = new DirectoryIdentity(MemberIds[1], machines[1].Identity.DirectoryId, Configuration: null);
        var joining = new JoinMachine(MemberIds, identity) { LogBackendName = "other" };

        var rejection = joining.HandleHandshake(machines[0].CreateOutgoingHandshake(MemberIds[1]));

        Assert.Contains("uses the log backend 'raft'", rejection?.Reason, StringComparison.Ordinal);
        Assert.Equal(DirectoryState.Uninitialized, joining.State);
    }

    [Fact]
    public void New_directory_does_not_join_a_cluster_of_an_unknown_feature_level()
    {
        var machines = CreateJoinedMachines();
        var identity = new DirectoryIdentity(MemberIds[1], machines[1].Identity.DirectoryId, Configuration: null);
        var joining = new JoinMachine(MemberIds, identity);
        var handshake = machines[0].CreateOutgoingHandshake(MemberIds[1]);
        var newer = handshake.SenderConfiguration! with { InitialFeatureLevel = 100 };

        var rejection = joining.HandleHandshake(handshake with { SenderConfiguration = newer });

        Assert.Contains("requires feature level 100", rejection?.Reason, StringComparison.Ordinal);
        Assert.Null(joining.Identity.Configuration);
    }

    [Fact]
    public void Rejects_a_member_of_another_cluster_and_reports_both_cluster_ids()
    {
        var localCluster = CreateJoinedMachines();
        var otherCluster = CreateJoinedMachines();
        var reason = localCluster[0].HandleHandshake(otherCluster[1].CreateOutgoingHandshake(MemberIds[0]))!.Reason;
        Assert.Contains(localCluster[0].Identity.Configuration!.ClusterId.ToString(), reason, StringComparison.Ordinal);
        Assert.Contains(otherCluster[0].Identity.Configuration!.ClusterId.ToString(), reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Rejects_a_misaddressed_handshake_or_an_unknown_sender()
    {
        var machines = CreateJoinedMachines();
        Assert.NotNull(machines[0].HandleHandshake(machines[1].CreateOutgoingHandshake(MemberIds[2])));
        Assert.NotNull(
            machines[0]
                .HandleHandshake(
                    new Handshake(new MemberId(9), MemberIds[0], Guid.NewGuid(), SenderConfiguration: null)
                )
        );
    }

    [Fact]
    public void Configured_peers_must_include_every_member_of_the_cluster()
    {
        var exception = Assert.Throws<MemberInvariantException>(() =>
            new JoinMachine([MemberIds[0]], CreateJoinedMachines()[0].Identity)
        );
        Assert.Contains("1, 2, 3", exception.Message, StringComparison.Ordinal);
        Assert.Equal(
            DirectoryState.Joined,
            new JoinMachine([.. MemberIds, new MemberId(4)], CreateJoinedMachines()[0].Identity).State
        );
    }

    [Fact]
    public void New_member_joins_once_the_configuration_has_its_directory_id()
    {
        var (existing, newMember) = (
            CreateJoinedMachines()[0],
            new JoinMachine([new MemberId(4)], CreateEmptyIdentity(new MemberId(4)))
        );
        Assert.Contains(
            "ordo cluster add",
            existing.HandleHandshake(newMember.CreateOutgoingHandshake(MemberIds[0]))!.Reason,
            StringComparison.Ordinal
        );
        newMember.HandleHandshake(existing.CreateOutgoingHandshake(newMember.Identity.Member));
        Assert.Equal(
            (DirectoryState.Uninitialized, existing.Identity.Configuration!.ClusterId),
            (newMember.State, newMember.Identity.DiscoveredClusterId)
        );

        existing.ApplyNewerConfiguration(
            existing.Identity.Configuration!.WithMember(
                new MemberEntry(newMember.Identity.Member, newMember.Identity.DirectoryId, IsVoter: false)
            )
        );
        newMember.HandleHandshake(existing.CreateOutgoingHandshake(newMember.Identity.Member));
        Assert.Equal(DirectoryState.Joined, newMember.State);
    }

    [Fact]
    public void Replacement_gets_the_next_generation_and_stale_members_learn_of_it()
    {
        var machines = CreateJoinedMachines();
        var (configuration, replacement) = (machines[0].Identity.Configuration!, CreateEmptyIdentity(MemberIds[1]));
        var pendingConfiguration = configuration.WithMember(
            configuration[2]! with
            {
                Id = new MemberId(2, Generation: 1),
                DirectoryId = Guid.Empty,
                IsVoter = false,
            }
        );
        machines[0].ApplyNewerConfiguration(pendingConfiguration);
        var joining = CreateEmptyMachine(MemberIds[1]);
        Assert.True(machines[0].HandleHandshake(joining.CreateOutgoingHandshake(MemberIds[0]))!.ShouldNotifyMember);

        machines[0]
            .ApplyNewerConfiguration(
                pendingConfiguration.WithMember(pendingConfiguration[2]! with { DirectoryId = replacement.DirectoryId })
            );
        foreach (var staleMember in new[] { machines[1], machines[2] })
        {
            staleMember.HandleHandshake(machines[0].CreateOutgoingHandshake(staleMember.Identity.Member));
        }

        // Member 2 has returned with its old data directory. The cluster has replaced that directory in the meantime,
        // so the member must learn that it was removed.
        Assert.Equal((DirectoryState.Removed, DirectoryState.Joined), (machines[1].State, machines[2].State));
        Assert.Equal(
            new MemberId(2, Generation: 1),
            machines[2].Identity.Configuration!.FindByDirectoryId(replacement.DirectoryId)!.Id
        );
        Assert.Contains(
            "not the one",
            machines[2].HandleHandshake(machines[1].CreateOutgoingHandshake(MemberIds[2]))!.Reason,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Corrupt_directory_is_discarded_only_once_its_replacement_is_pending()
    {
        var machines = CreateJoinedMachines();
        Array.ForEach(machines, machine =>
            machine.OnStorageOpened(machine.CreateIdentityForStart(new IncarnationRecord(7, 1)))
        );
        var corrupt = machines[1];
        Assert.True(corrupt.TryMarkCorruptForReplacement());
        Assert.True(corrupt.CreateOutgoingHandshake(MemberIds[0]).IsSenderDirectoryCorrupt);
        Assert.True(
            machines[0]
                .HandleHandshake(corrupt.CreateOutgoingHandshake(MemberIds[0], default(IncarnationRecord)))!
                .ShouldNotifyMember
        );
        Assert.NotNull(
            corrupt.HandleHandshake(machines[0].CreateOutgoingHandshake(MemberIds[1], default(IncarnationRecord)))
        );
        Assert.Equal(DirectoryState.Corrupt, corrupt.State);

        var configuration = machines[0].Identity.Configuration!;
        var pendingConfiguration = configuration.WithMember(
            configuration[2]! with
            {
                Id = new MemberId(2, Generation: 1),
                DirectoryId = Guid.Empty,
                IsVoter = false,
            }
        );
        var late = new JoinMachine(MemberIds, corrupt.Identity);
        late.ApplyNewerConfiguration(
            pendingConfiguration.WithMember(pendingConfiguration[2]! with { DirectoryId = Guid.NewGuid() })
        );
        corrupt.ApplyNewerConfiguration(pendingConfiguration);
        Assert.Equal((DirectoryState.Replaced, DirectoryState.Removed), (corrupt.State, late.State));
    }

    [Theory]
    [InlineData(1, 1, false)]
    [InlineData(2, 2, false)]
    [InlineData(3, 3, true)]
    [InlineData(3, 1, true)] // The corrupt member is a learner.
    public void Corrupt_member_requests_replacement_only_if_the_others_are_a_quorum(
        int memberCount,
        int voterCount,
        bool requestsReplacement
    )
    {
        var ids = Enumerable.Range(1, memberCount).Select(id => new MemberId(id)).ToList();
        var last = DirectoryIdentity.CreateForNewCluster(Guid.NewGuid(), ids, Guid.NewGuid, voterCount)[^1];
        var machine = new JoinMachine(ids, last);
        Assert.Equal(requestsReplacement, machine.TryMarkCorruptForReplacement());
        Assert.Equal(requestsReplacement ? DirectoryState.Corrupt : DirectoryState.Joined, machine.State);
    }

    [Fact]
    public void Directory_that_lacks_a_record_seen_by_a_peer_is_rolled_back()
    {
        var before = CreateJoinedMachines()[0];
        before.OnStorageOpened(before.CreateIdentityForStart(new IncarnationRecord(Incarnation: 7, RecordNumber: 1)));
        var copy = before.Identity;
        var original = CreateMachineWithOpenStorage(copy, new IncarnationRecord(Incarnation: 8, RecordNumber: 5));
        original.FlushedRecordNumber = 20;
        Assert.Null(HandleHandshakeWithLastSeenIncarnation(original, new IncarnationRecord(7, 4)));
        Assert.Null(HandleHandshakeWithLastSeenIncarnation(original, new IncarnationRecord(8, 20)));
        Assert.Null(HandleHandshakeWithLastSeenIncarnation(original, default));

        Assert.Equal(
            DirectoryState.RolledBack,
            GetStateAfterHandshake(copy, new IncarnationRecord(9, 5), new IncarnationRecord(8, 5))
        ); // The peer has seen incarnation 8, a process start that the copied directory does not record.
        Assert.Equal(
            DirectoryState.RolledBack,
            GetStateAfterHandshake(copy, new IncarnationRecord(9, 5), new IncarnationRecord(7, 5))
        ); // The directory was copied while the member was running.
        Assert.Equal(
            DirectoryState.RolledBack,
            GetStateAfterHandshake(copy, new IncarnationRecord(9, 500), new IncarnationRecord(8, 20))
        ); // The rollback is detected even if the member has since written more records than it lost.
        Assert.Equal(
            DirectoryState.Joined,
            GetStateAfterHandshake(copy, new IncarnationRecord(9, 5), new IncarnationRecord(7, 4))
        );
    }

    [Fact]
    public void Rolled_back_state_survives_a_restart_and_peers_reject_the_member()
    {
        var machines = CreateJoinedMachines();
        Array.ForEach(machines, machine =>
            machine.OnStorageOpened(machine.CreateIdentityForStart(new IncarnationRecord(7, 1)))
        );
        Assert.Contains(
            "older copy",
            HandleHandshakeWithLastSeenIncarnation(machines[0], new IncarnationRecord(8, 1))!.Reason,
            StringComparison.Ordinal
        );
        var restarted = new JoinMachine(MemberIds, machines[0].Identity);
        Assert.Equal(DirectoryState.RolledBack, restarted.State);
        Assert.Contains(
            "older copy",
            machines[1].HandleHandshake(restarted.CreateOutgoingHandshake(MemberIds[1]))!.Reason,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Handshake_fails_transiently_until_both_members_have_opened_their_logs()
    {
        var machines = CreateJoinedMachines();
        Assert.True(
            machines[0]
                .HandleHandshake(machines[1].CreateOutgoingHandshake(MemberIds[0], default(IncarnationRecord)))!
                .IsTransient
        );
        machines[0].OnStorageOpened(machines[0].CreateIdentityForStart(new IncarnationRecord(7, 1)));
        Assert.True(machines[0].HandleHandshake(machines[1].CreateOutgoingHandshake(MemberIds[0]))!.IsTransient);
        Assert.Null(
            machines[0].HandleHandshake(machines[1].CreateOutgoingHandshake(MemberIds[0], default(IncarnationRecord)))
        );
    }

    private static DirectoryState GetStateAfterHandshake(
        DirectoryIdentity identity,
        IncarnationRecord incarnation,
        IncarnationRecord lastSeen
    )
    {
        var machine = CreateMachineWithOpenStorage(identity, incarnation);
        HandleHandshakeWithLastSeenIncarnation(machine, lastSeen);
        return machine.State;
    }

    private static JoinMachine CreateMachineWithOpenStorage(DirectoryIdentity identity, IncarnationRecord incarnation)
    {
        var machine = new JoinMachine(MemberIds, identity);
        machine.OnStorageOpened(machine.CreateIdentityForStart(incarnation));
        return machine;
    }

    private static HandshakeRejection? HandleHandshakeWithLastSeenIncarnation(
        JoinMachine machine,
        IncarnationRecord lastSeen
    ) =>
        machine.HandleHandshake(
            new Handshake(
                MemberIds[1],
                MemberIds[0],
                machine.Identity.Configuration![2]!.DirectoryId,
                machine.Identity.Configuration,
                lastSeen
            )
        );

    private static JoinMachine[] CreateJoinedMachines() =>
        [
            .. DirectoryIdentity
                .CreateForNewCluster(Guid.NewGuid(), MemberIds, Guid.NewGuid)
                .Select(identity => new JoinMachine(MemberIds, identity)),
        ];

    private static JoinMachine CreateEmptyMachine(MemberId member) => new(MemberIds, CreateEmptyIdentity(member));

    private static DirectoryIdentity CreateEmptyIdentity(MemberId member) =>
        new(member, Guid.NewGuid(), Configuration: null);
}
