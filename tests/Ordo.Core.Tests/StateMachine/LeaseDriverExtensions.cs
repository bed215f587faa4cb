namespace Ordo.StateMachine.Tests;

/// <summary>Provides shortcuts for the commands of leases, and of one lock.</summary>
internal static class LeaseDriverExtensions
{
    public const string LockName = "job";
    public const long TtlMs = 5000;

    extension(StateMachineDriver driver)
    {
        public ulong GrantLease(byte[]? passwordHash = null) =>
            driver.Apply(new CreateLeaseCommand(TtlMs, passwordHash)).GetPayload<GrantedLease>().LeaseId;

        public IReadOnlyList<long> RenewLeases(params ulong[] leases) =>
            driver.Apply(new RenewLeasesCommand(leases)).GetPayload<RenewedLeases>().TtlsMs;

        public void ExpireLease(ulong lease) =>
            driver.Apply(new ExpireLeaseCommand(lease, driver.State.Leases.Find(lease)!.Value.RenewalPosition));

        /// <summary>Acquires the lock, or joins its queue.</summary>
        public ClaimedLock ClaimLock(ulong lease, int limit = 1) =>
            driver.Apply(new AcquireLockCommand(LockName, lease, Enqueue: true, limit)).GetPayload<ClaimedLock>();

        /// <summary>Claims the lock with a new lease, and returns that lease.</summary>
        public ulong AddContender(int limit = 1)
        {
            var lease = driver.GrantLease();
            driver.ClaimLock(lease, limit);
            return lease;
        }

        public CommandStatus ReleaseLock(ulong lease) => driver.Apply(new ReleaseLockCommand(LockName, lease)).Status;

        public ulong GetToken(ulong lease) => driver.State.Locks.FindClaim(LockName, lease)!.Value.Token;

        public void AssertLock(ulong[] holders, ulong[] waiters)
        {
            var description = driver.State.Locks.Find(LockName)!;
            Assert.Equal(holders, description.Holders.Select(claim => claim.LeaseId));
            Assert.Equal(waiters, description.Waiters.Select(claim => claim.LeaseId));
        }
    }
}
