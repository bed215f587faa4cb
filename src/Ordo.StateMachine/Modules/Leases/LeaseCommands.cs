using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Creates a lease that the sender owns. The payload of a success is <see cref="GrantedLease"/>.</summary>
/// <param name="PasswordHash">The SHA-256 hash of a password for <see cref="ResumeLeaseCommand"/>, or empty.</param>
public sealed record CreateLeaseCommand(long TtlMs, ReadOnlyMemory<byte> PasswordHash = default) : Command
{
    internal static CommandDefinition<CreateLeaseCommand> Definition { get; } =
        new(kind: 112, Permission.None, static (_, ref reader) =>
            new(reader.ReadVarInt64(), reader.ReadLengthPrefixedBytes().ToArray())
        );

    public override string? Validate() =>
        LeaseRules.ValidateTtl(TtlMs) ?? (PasswordHash.IsEmpty ? null : LeaseRules.ValidatePasswordHash(PasswordHash));

    public override IEnumerable<(string Name, object Value)> DescribeFields() => [("ttlMs", TtlMs)];

    public override long EstimateWork(IStateView state) => CommandWork.IndexChange;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarInt64(TtlMs);
        writer.WriteLengthPrefixedBytes(PasswordHash.Span);
    }
}

/// <summary>Works like <see cref="CreateLeaseCommand"/>, but the member has chosen the ID at random.</summary>
/// <remarks>
/// A ZooKeeper client needs its session ID before it sends its credentials. With this command, the member can promise
/// an ID first, and write to the log only after the client has authenticated.
/// </remarks>
public sealed record GrantLeaseWithIdCommand(ulong LeaseId, long TtlMs, ReadOnlyMemory<byte> PasswordHash) : Command
{
    internal static CommandDefinition<GrantLeaseWithIdCommand> Definition { get; } =
        new(kind: 118, Permission.None, static (_, ref reader) =>
            new(reader.ReadVarUInt64(), reader.ReadVarInt64(), reader.ReadLengthPrefixedBytes().ToArray())
        );

    public override long EstimateWork(IStateView state) => CommandWork.IndexChange;

    public override string? Validate() =>
        LeaseRules.ValidateRandomId(LeaseId)
        ?? LeaseRules.ValidateTtl(TtlMs)
        ?? LeaseRules.ValidatePasswordHash(PasswordHash);

    public override IEnumerable<(string Name, object Value)> DescribeFields() =>
        [("lease", (long)LeaseId), ("ttlMs", TtlMs)];

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64(LeaseId);
        writer.WriteVarInt64(TtlMs);
        writer.WriteLengthPrefixedBytes(PasswordHash.Span);
    }
}

/// <summary>Restarts the TTLs of leases. The payload of a success is <see cref="RenewedLeases"/>.</summary>
public sealed record RenewLeasesCommand(IReadOnlyList<ulong> LeaseIds) : Command
{
    /// <summary>The work of updating one lease and restarting its timer.</summary>
    private const long WorkPerLease = 4 * CommandWork.PerItem;

    internal static CommandDefinition<RenewLeasesCommand> Definition { get; } =
        new(kind: 113, Permission.None, Read) { IsRenewal = true };

    public override long PayloadSizeBytes => LeaseIds.Count * sizeof(ulong);

    public override string? Validate() =>
        LeaseIds.Count is > 0 and <= LeaseRules.MaxLeasesPerRenewal
            ? null
            : $"A keep-alive must name 1 to {LeaseRules.MaxLeasesPerRenewal} leases, not {LeaseIds.Count}.";

    public override IEnumerable<(string Name, object Value)> DescribeFields() =>
        [("leases", string.Join(',', LeaseIds))];

    public override long EstimateWork(IStateView state) => CommandWork.Simple + (WorkPerLease * LeaseIds.Count);

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)LeaseIds.Count);
        foreach (var id in LeaseIds)
        {
            writer.WriteVarUInt64(id);
        }
    }

    private static RenewLeasesCommand Read(string targetName, ref ByteReader reader)
    {
        var ids = new ulong[reader.ReadBoundedVarInt32(LeaseRules.MaxLeasesPerRenewal)];
        for (var i = 0; i < ids.Length; i++)
        {
            ids[i] = reader.ReadVarUInt64();
        }

        return new RenewLeasesCommand(ids);
    }
}

/// <summary>Moves a lease to a new connection, renews it and changes its TTL, if the password is correct.</summary>
/// <remarks>
/// This command is for protocols in which a client reconnects to its session with a password. The new TTL may take
/// effect even if the reply is lost, so the client must assume the shorter of the two TTLs until it has the reply.
/// If a user resumes a lease that has no owner, that user becomes the owner.
/// </remarks>
/// <param name="PreviousConnectionId">
/// The connection that the lease must have, or 0 for any. This keeps a delayed command from undoing a later one.
/// </param>
public sealed record ResumeLeaseCommand(
    ulong LeaseId,
    ReadOnlyMemory<byte> PasswordHash,
    long TtlMs,
    ulong PreviousConnectionId = 0
) : Command
{
    internal static CommandDefinition<ResumeLeaseCommand> Definition { get; } =
        new(kind: 114, Permission.None, static (_, ref reader) =>
            new(
                reader.ReadVarUInt64(),
                reader.ReadLengthPrefixedBytes().ToArray(),
                reader.ReadVarInt64(),
                reader.ReadVarUInt64()
            )
        )
        {
            IsRenewal = true,
            NotifiesAllMembers = true,
        };

    public override string? Validate() =>
        LeaseRules.ValidateTtl(TtlMs) ?? LeaseRules.ValidatePasswordHash(PasswordHash);

    public override IEnumerable<(string Name, object Value)> DescribeFields() =>
        [("lease", (long)LeaseId), ("ttlMs", TtlMs)];

    public override long EstimateWork(IStateView state) => CommandWork.IndexChange;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64(LeaseId);
        writer.WriteLengthPrefixedBytes(PasswordHash.Span);
        writer.WriteVarInt64(TtlMs);
        writer.WriteVarUInt64(PreviousConnectionId);
    }
}

/// <summary>Ends the sender's lease, and releases its locks at once.</summary>
/// <remarks>
/// If a cluster admin closes the lease of another user, the effect is that of <see cref="RevokeLeaseCommand"/>.
/// </remarks>
/// <param name="ConnectionWrite">The command's place among the writes of the lease's connection, if it has one.</param>
public sealed record DeleteLeaseCommand(ulong LeaseId, ConnectionWrite? ConnectionWrite = null) : Command
{
    internal static CommandDefinition<DeleteLeaseCommand> Definition { get; } =
        new(kind: 115, Permission.None, static (_, ref reader) =>
            new(reader.ReadVarUInt64(), StateMachine.ConnectionWrite.ReadOptional(ref reader))
        )
        {
            NotifiesAllMembers = true,
        };

    public override string? Validate() => null;

    public override IEnumerable<(string Name, object Value)> DescribeFields() => [("lease", (long)LeaseId)];

    public override long EstimateWork(IStateView state) => state.Leases.EstimateWorkToEnd(LeaseId);

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64(LeaseId);
        StateMachine.ConnectionWrite.WriteOptional(writer, ConnectionWrite);
    }
}

/// <summary>Ends a lease without the consent of its owner. See <see cref="LeaseState.IsRevoked"/>.</summary>
public sealed record RevokeLeaseCommand(ulong LeaseId) : Command
{
    internal static CommandDefinition<RevokeLeaseCommand> Definition { get; } =
        new(kind: 116, Permission.Admin, static (_, ref reader) => new(reader.ReadVarUInt64()))
        {
            NotifiesAllMembers = true,
        };

    public override string? Validate() => null;

    public override IEnumerable<(string Name, object Value)> DescribeFields() => [("lease", (long)LeaseId)];

    public override long EstimateWork(IStateView state) => state.Leases.EstimateWorkToEnd(LeaseId);

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteVarUInt64(LeaseId);
}

/// <summary>Removes a lease whose TTL has passed. Only members propose this command.</summary>
/// <remarks>
/// The command names a single lease on purpose. Ending two leases could grant a semaphore twice at one log position,
/// and both new holders would get the same fencing token.
/// </remarks>
/// <param name="RenewalPosition">
/// The renewal from which the member measured the TTL. If the lease has been renewed since, the command does nothing.
/// </param>
public sealed record ExpireLeaseCommand(ulong LeaseId, ulong RenewalPosition) : Command
{
    internal static CommandDefinition<ExpireLeaseCommand> Definition { get; } =
        new(kind: 117, Permission.Admin, static (_, ref reader) => new(reader.ReadVarUInt64(), reader.ReadVarUInt64()))
        {
            NotifiesAllMembers = true,
        };

    public override string? Validate() => null;

    public override IEnumerable<(string Name, object Value)> DescribeFields() =>
        [("lease", (long)LeaseId), ("renewal", (long)RenewalPosition)];

    public override long EstimateWork(IStateView state) => state.Leases.EstimateWorkToEnd(LeaseId);

    public override ulong? FindCleanupUserId(IStateView state) => state.Leases.Find(LeaseId)?.OwnerUserId ?? 0;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64(LeaseId);
        writer.WriteVarUInt64(RenewalPosition);
    }
}
