using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Revokes the leases of other clients, and tries to resume them with a wrong password. It also uses revoked leases and
/// their tokens, as the clients of a lost cluster would after a restore. Finally, it ends the reservations of locks.
/// </summary>
internal sealed class LeaseOperatorClient(SimulationWorld world, int number) : SimulatedClient(world, number)
{
    protected override void SendNextRequest() =>
        new StateReadAttempt(World, PickHost(), PickAction, onFailed: ScheduleNextRequest).Start(PickRequestTimeout());

    private Action PickAction(IStateView state) =>
        PickCommand(state) is { } command
            ? () => SendCommand(PickHost(), command, sessionRequestId: null, (_, _, _) => ScheduleNextRequest())
            : ScheduleNextRequest;

    private Command? PickCommand(IStateView state)
    {
        if (state.Leases.Count == 0)
        {
            return null;
        }

        var lease = state.Leases.EnumerateAfter(0).ElementAt(Random.Next(state.Leases.Count));
        var claim = LockWorkload.ListHolders(state).Find(holder => holder.LeaseId == lease.Id);
        return Random.Next(40) switch
        {
            0 => new RevokeLeaseCommand(lease.Id),
            1 => new ResumeLeaseCommand(lease.Id, new byte[LeaseRules.PasswordHashLength], lease.TtlMs),
            < 10 when lease.IsRevoked => new RenewLeasesCommand([lease.Id]),
            < 20 when lease.IsRevoked && claim.IsGranted => LockWorkload.GenerateFencedWrite(
                Random,
                new CommandFence(claim.LockName, claim.Token),
                key: null
            ),
            20 => new DeleteLockReservationsCommand(LockWorkload.Locks[Random.Next(LockWorkload.Locks.Count)].Name),
            > 20 when state.Locks.NextSweepAtMs is not null => new SweepLocksCommand(),
            _ => null,
        };
    }
}
