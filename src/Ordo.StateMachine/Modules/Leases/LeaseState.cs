using System;
using System.Security.Cryptography;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>A lease. It contains no deadline, because each member measures the TTL with its own clock.</summary>
/// <param name="Id">
/// The log position of the command that granted the lease, or the ID in a <see cref="GrantLeaseWithIdCommand"/>.
/// </param>
/// <param name="OwnerUserId">The only user who may use the lease, or 0 if no user requested it.</param>
/// <param name="TtlMs">How long the lease lasts without a renewal.</param>
/// <param name="RenewalPosition">The log position of the last command that restarted the TTL.</param>
public readonly record struct LeaseState(ulong Id, ulong OwnerUserId, long TtlMs, ulong RenewalPosition) : IStateRecord
{
    internal const byte RecordKind = 1;

    /// <summary>The estimated memory of one lease, including the timer that a member keeps for it.</summary>
    internal static QuotaUsage Footprint => new(1, 352);

    /// <summary>
    /// Whether an operator or a restore has ended the lease. Clients can no longer use it. The owner may not know that
    /// yet, so the record stays for one more TTL, and its locks are not granted to others until then.
    /// </summary>
    public bool IsRevoked { get; init; }

    /// <summary>The last write of the lease's current connection. Its number is 0 before the first write.</summary>
    public ConnectionWrite LastWrite { get; init; }

    /// <summary>
    /// The hash that <see cref="ResumeLeaseCommand"/> must present, or empty if there is no password.
    /// </summary>
    internal ReadOnlyMemory<byte> PasswordHash { get; init; }

    /// <summary>Returns whether the lease has not ended and has the password with this hash.</summary>
    public bool CanBeResumedWith(ReadOnlySpan<byte> passwordHash) =>
        !IsRevoked && CryptographicOperations.FixedTimeEquals(PasswordHash.Span, passwordHash);

    Charge IStateRecord.Charge => new(QuotaResource.Leases, OwnerUserId, Footprint);

    void IStateRecord.WriteTo(ByteWriter writer)
    {
        writer.WriteByte(RecordKind);
        writer.WriteVarUInt64(Id);
        writer.WriteVarUInt64(OwnerUserId);
        writer.WriteVarInt64(TtlMs);
        writer.WriteVarUInt64(RenewalPosition);
        writer.WriteBool(IsRevoked);
        writer.WriteLengthPrefixedBytes(PasswordHash.Span);
        LastWrite.WriteTo(writer);
    }

    internal static LeaseState Read(ref ByteReader reader) =>
        new(reader.ReadVarUInt64(), reader.ReadVarUInt64(), reader.ReadVarInt64(), reader.ReadVarUInt64())
        {
            IsRevoked = reader.ReadBool(),
            PasswordHash = reader.ReadLengthPrefixedBytes().ToArray(),
            LastWrite = ConnectionWrite.Read(ref reader),
        };
}

/// <summary>A lease was granted, renewed, revoked or removed. If it still exists, its TTL starts again.</summary>
public sealed record LeaseChanged(ulong LeaseId) : StateEvent;
