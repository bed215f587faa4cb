using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Acquires a lock for a lease. The payload of a success is <see cref="ClaimedLock"/>.</summary>
/// <remarks>
/// The command can be repeated. A lease that holds the lock keeps its token and value, and a lease that waits keeps its
/// place in the queue. A repetition can raise the minimum time to hold the lock, but cannot lower it.
/// </remarks>
/// <param name="Enqueue">
/// Whether the lease joins the queue if the lock is not free. Otherwise, the command is rejected.
/// </param>
/// <param name="Limit">
/// How many leases may hold the lock at once. All holders and waiters must state the same limit.
/// </param>
/// <param name="Value">A text that observers of the lock can see, such as the address of the holder.</param>
/// <param name="HoldAtLeastMs">See <see cref="LockClaim.HoldAtLeastMs"/>.</param>
public sealed record AcquireLockCommand(
    string LockName,
    ulong LeaseId,
    bool Enqueue = false,
    int Limit = 1,
    string Value = "",
    long HoldAtLeastMs = 0
) : Command
{
    internal static CommandDefinition<AcquireLockCommand> Definition { get; } =
        new(kind: 128, Permission.Write, static (name, ref reader) =>
            new(
                name,
                reader.ReadVarUInt64(),
                reader.ReadBool(),
                reader.ReadBoundedVarInt32(int.MaxValue),
                reader.ReadString(),
                reader.ReadVarInt64()
            )
        )
        {
            NotifiesAllMembers = true,
            IsBatchable = true,
        };

    public override string TargetName => LockName;

    public override string? Validate() =>
        LockRules.ValidateName(LockName)
        ?? LockRules.ValidateLimit(Limit)
        ?? LockRules.ValidateValue(Value)
        ?? LockRules.ValidateHoldAtLeast(HoldAtLeastMs);

    public override IEnumerable<(string Name, object Value)> DescribeFields() =>
        [("lease", (long)LeaseId), ("enqueue", Enqueue), ("limit", (long)Limit)];

    public override long EstimateWork(IStateView state) =>
        CommandWork.IndexChange + CommandWork.ForPayload(Value.Length);

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64(LeaseId);
        writer.WriteBool(Enqueue);
        writer.WriteVarUInt64((ulong)Limit);
        writer.WriteString(Value);
        writer.WriteVarInt64(HoldAtLeastMs);
    }
}

/// <summary>Releases a lock, or removes a lease from the lock's queue.</summary>
public sealed record ReleaseLockCommand(string LockName, ulong LeaseId) : Command
{
    internal static CommandDefinition<ReleaseLockCommand> Definition { get; } =
        new(kind: 129, Permission.Write, static (name, ref reader) => new(name, reader.ReadVarUInt64()))
        {
            NotifiesAllMembers = true,
            IsBatchable = true,
        };

    public override string TargetName => LockName;

    public override string? Validate() => LockRules.ValidateName(LockName);

    public override IEnumerable<(string Name, object Value)> DescribeFields() => [("lease", (long)LeaseId)];

    public override long EstimateWork(IStateView state) => CommandWork.IndexChange;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteVarUInt64(LeaseId);
}

/// <summary>
/// Undoes an <see cref="AcquireLockCommand"/> whose client has disconnected or stopped waiting. Only members propose
/// this command.
/// </summary>
/// <param name="RequestPosition">
/// The position of the command to undo. If the client has repeated its request since, perhaps through another member,
/// it may believe that it holds the lock. This command then does nothing.
/// </param>
public sealed record WithdrawLockClaimCommand(string LockName, ulong LeaseId, ulong RequestPosition) : Command
{
    internal static CommandDefinition<WithdrawLockClaimCommand> Definition { get; } =
        new(kind: 130, Permission.Admin, static (name, ref reader) =>
            new(name, reader.ReadVarUInt64(), reader.ReadVarUInt64())
        )
        {
            NotifiesAllMembers = true,
        };

    public override string TargetName => LockName;

    public override string? Validate() => LockRules.ValidateName(LockName);

    public override IEnumerable<(string Name, object Value)> DescribeFields() => [("lease", (long)LeaseId)];

    public override long EstimateWork(IStateView state) => CommandWork.IndexChange;

    public override ulong? FindCleanupUserId(IStateView state) => state.Leases.Find(LeaseId)?.OwnerUserId ?? 0;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64(LeaseId);
        writer.WriteVarUInt64(RequestPosition);
    }
}

/// <summary>Removes some of the reservations whose time has passed. Only members propose this command.</summary>
public sealed record SweepLocksCommand : Command
{
    internal static CommandDefinition<SweepLocksCommand> Definition { get; } =
        new(kind: 131, Permission.Admin, static (_, ref _) => new()) { NotifiesAllMembers = true };

    public override string? Validate() => null;

    public override long EstimateWork(IStateView state) => CommandWork.IndexChange * LockRules.MaxReservationsPerSweep;

    internal override CommandDefinition GetDefinition() => Definition;
}

/// <summary>Ends the reservations of a lock early. Its current holders and waiters are not affected.</summary>
public sealed record DeleteLockReservationsCommand(string LockName) : Command
{
    internal static CommandDefinition<DeleteLockReservationsCommand> Definition { get; } =
        new(kind: 132, Permission.Admin, static (name, ref _) => new(name)) { NotifiesAllMembers = true };

    public override string TargetName => LockName;

    public override string? Validate() => LockRules.ValidateName(LockName);

    internal override CommandDefinition GetDefinition() => Definition;
}

/// <summary>The result of a successful <see cref="AcquireLockCommand"/>.</summary>
/// <param name="Token">The fencing token, or 0 if the lease is waiting in the queue.</param>
/// <param name="RequestPosition">The log position of the command.</param>
public sealed record ClaimedLock(ulong Token, ulong RequestPosition) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 72, static (ref reader) => new ClaimedLock(reader.ReadVarUInt64(), reader.ReadVarUInt64()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64(Token);
        writer.WriteVarUInt64(RequestPosition);
    }
}
