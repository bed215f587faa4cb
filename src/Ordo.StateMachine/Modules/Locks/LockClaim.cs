using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The record of a lease that holds a lock or waits for it. A lease has at most one claim per lock.</summary>
/// <param name="LeaseId">The lease, or 0 if the claim <see cref="IsReservation"/>.</param>
/// <param name="OwnerUserId">The owner of the lease when the claim was made, whose quota it counts against.</param>
/// <param name="Limit">How many leases may hold the lock at once. It is equal in all claims on one lock.</param>
/// <param name="Value">The text that the client has attached for observers.</param>
/// <param name="QueuePosition">The log position at which the claim was made, which orders the queue.</param>
/// <param name="RequestPosition">The log position at which the claim was made or last repeated.</param>
/// <param name="Token">
/// The fencing token, which is the log position of the grant. It is 0 while the lease waits.
/// </param>
public readonly record struct LockClaim(
    string LockName,
    ulong LeaseId,
    ulong OwnerUserId,
    int Limit,
    string Value,
    ulong QueuePosition,
    ulong RequestPosition,
    ulong Token
) : IStateRecord
{
    internal const byte RecordKind = 1;

    /// <summary>How long after the grant the lock stays taken, even if this holder is gone.</summary>
    public long HoldAtLeastMs { get; init; }

    /// <summary>The cluster time of the grant. It is 0 while the lease waits.</summary>
    public long GrantedAtMs { get; init; }

    public long HoldUntilMs => GrantedAtMs + HoldAtLeastMs;

    public bool IsGranted => Token != 0;

    /// <summary>
    /// Whether the holder is gone, and the claim only keeps the lock taken until <see cref="HoldUntilMs"/>. Its token
    /// is no longer valid.
    /// </summary>
    public bool IsReservation => LeaseId == 0;

    /// <summary>The estimated memory of the claim, if it is the only claim of its lock and of its lease.</summary>
    internal QuotaUsage Footprint => new(1, 656 + (2 * (LockName.Length + Value.Length)));

    Charge IStateRecord.Charge => new(QuotaResource.Locks, OwnerUserId, Footprint);

    void IStateRecord.WriteTo(ByteWriter writer)
    {
        writer.WriteByte(RecordKind);
        writer.WriteString(LockName);
        writer.WriteVarUInt64(LeaseId);
        writer.WriteVarUInt64(OwnerUserId);
        writer.WriteVarUInt64((ulong)Limit);
        writer.WriteString(Value);
        writer.WriteVarUInt64(QueuePosition);
        writer.WriteVarUInt64(RequestPosition);
        writer.WriteVarUInt64(Token);
        writer.WriteVarInt64(HoldAtLeastMs);
        writer.WriteVarInt64(GrantedAtMs);
    }

    internal static LockClaim Read(ref ByteReader reader) =>
        new(
            LockName: reader.ReadString(),
            LeaseId: reader.ReadVarUInt64(),
            OwnerUserId: reader.ReadVarUInt64(),
            Limit: reader.ReadBoundedVarInt32(LockRules.MaxHolders),
            Value: reader.ReadString(),
            QueuePosition: reader.ReadVarUInt64(),
            RequestPosition: reader.ReadVarUInt64(),
            Token: reader.ReadVarUInt64()
        )
        {
            HoldAtLeastMs = reader.ReadVarInt64(),
            GrantedAtMs = reader.ReadVarInt64(),
        };
}
