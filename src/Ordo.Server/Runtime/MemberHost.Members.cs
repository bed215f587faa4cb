using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

// Who takes part and who leads, when somebody asks for a change of it, and when it has changed.
internal sealed partial class MemberHost
{
    private static readonly TimeSpan LeaderTransferPollInterval = TimeSpan.FromMilliseconds(10); // An election takes a few of them.

    /// <summary>Has another member lead: the one that is named, or whoever suits best.</summary>
    /// <returns>Who leads then; this one still when nobody took over in time. Null when it did not lead.</returns>
    public async Task<int?> TransferLeaderAsync(int? to)
    {
        if (await GetInfoAsync() is not { } info || info.LeaderId != info.SelfId)
        {
            return null;
        }

        // Callers know only a member's number, but Raft identifies a replaced member by its generation too.
        var target = to is { } number ? info.Configuration[number]?.Id ?? new MemberId(number) : MemberId.None;
        PostInput(new TransferLeadershipInput(target));
        for (
            var deadline = StepClock.Now + (2 * _options.ElectionTimeoutMax);
            to != SelfId.Value && _peerLinks.Count > 0 && StepClock.Now < deadline;

        )
        {
            await Task.Delay(LeaderTransferPollInterval, _time);
            if (await GetInfoAsync() is { LeaderId: { IsNone: false } leader } && leader != info.SelfId)
            {
                return leader.Value;
            }
        }

        return SelfId.Value;
    }

    /// <summary>Has a member join that was just started.</summary>
    /// <param name="address">Of its peer port, as <c>host:port</c>.</param>
    /// <param name="isLearner">Whether it stays without a vote, instead of getting one once it has caught up.</param>
    /// <returns>Its number once it takes part, or why it does not.</returns>
    public async Task<(int Member, Failure? Failure)> AddMemberAsync(
        Principal principal,
        string address,
        bool isLearner,
        TimeSpan timeout
    )
    {
        if (MemberAddress.TryParse(address) is not { } endpoint)
        {
            return (
                0,
                new Failure(FailureKind.Rejected, "The address of a member is that of its peer port, as HOST:PORT.")
            );
        }

        var (handshake, error, _) = await PeerLink.ProbeWithHandshakeAsync(
            endpoint,
            ((IPeerHost)this).CreateOutgoingHandshake(MemberId.None),
            _options.CertificateProvider?.Invoke()
        );
        return handshake is null
            ? (
                0,
                new Failure(
                    FailureKind.Rejected,
                    $"No member answers at {address}: {error} Start it first, and give the address of its peer port."
                )
            )
            : (
                handshake.From.Value,
                await ChangeMembershipAsync(
                    principal,
                    new MembershipChange.AddMember(handshake with { PeerAddress = address }, isLearner),
                    timeout
                )
            );
    }

    /// <summary>Has the members changed, if this one leads; gives why not, null when the change is in force.</summary>
    public async Task<Failure?> ChangeMembershipAsync(Principal principal, MembershipChange change, TimeSpan timeout)
    {
        var caller = new CommandCompletionSource();
        if (EnqueueRequest(new MembershipChangeInput(caller, change, principal)) is { } failure)
        {
            return failure;
        }

        return await Task.WhenAny(caller.Task, Task.Delay(timeout, _time)) == caller.Task
            ? (await caller.Task).Failure
            : new Failure(
                FailureKind.OutcomeUnknown,
                "The change was not seen in force before the deadline, and may still come. See 'ordo cluster status'."
            );
    }

    /// <summary>The member has applied a roster, which is told to the others from now on.</summary>
    /// <remarks>Beside the loop, since it is written.</remarks>
    private void OnConfigurationApplied(ClusterConfiguration configuration)
    {
        lock (_bootstrapLock)
        {
            if (_isClosedToPeers)
            {
                return;
            }

            var state = _bootstrapMachine.State;
            _bootstrapMachine.ApplyNewerConfiguration(configuration);
            if (_bootstrapMachine.State != state)
            {
                OnBootstrapStateChanged();
            }

            UpdatePeerConnections();
            try
            {
                PersistIdentityAndSignalBootstrap();
            }
            catch (DiskFullException)
            {
                // The order tells the same again after a restart; it is written with the next change.
            }
            catch (IOException failure)
            {
                StopWithFailure(failure);
            }
        }
    }

    private void UpdatePeerConnections()
    {
        if (_bootstrapMachine.Identity.Configuration is { } configuration)
        {
            _peerLinks.ApplyConfiguration(configuration);
            _peerConnectionHandler.RestrictConnectionsToMembers(
                [.. configuration.Members.Where(entry => !entry.IsWaitingToJoin).Select(entry => entry.Id)],
                configuration.RequiresPeerTls
            );
        }
    }
}
