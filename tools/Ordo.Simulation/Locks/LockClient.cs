using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>Runs one <see cref="LockAcquisition"/> after another, each in a new process and with a new lease.</summary>
internal sealed class LockClient(SimulationWorld world, int number) : SimulatedClient(world, number)
{
    protected override void SendNextRequest()
    {
        var process = new LockClientProcess(World, Random);
        var passwordHash = Enumerable.Repeat((byte)ClientNumber, LeaseRules.PasswordHashLength).ToArray();
        var grant = new CreateLeaseCommand(
            Random.NextInRange(LeaseRules.MinTtlMs, 2 * LeaseRules.MinTtlMs),
            passwordHash
        );
        var sentAt = process.Now;
        process.Send(PickHost(), grant, OnGranted, onFailed: ScheduleNextRequest);

        void OnGranted(CommandResult result)
        {
            var (name, limit) = LockWorkload.Locks[ClientNumber % LockWorkload.Locks.Count];
            var leaseId = result.GetPayload<GrantedLease>().LeaseId;
            var acquire = new AcquireLockCommand(
                name,
                leaseId,
                Enqueue: Random.NextBool(0.9),
                limit,
                $"client {ClientNumber}",
                HoldAtLeastMs: Random.NextBool(0.2) ? Random.Next(2500) : 0
            );
            new LockAcquisition(World, Random, process, grant, sentAt, acquire, onEnded: ScheduleNextRequest).Start();
        }
    }
}
