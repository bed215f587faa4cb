using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Creates a lease that the sender owns. The payload of a success is <see cref="GrantedLease"/>.</summary>
/// <param name="PasswordHash">The SHA-256 hash of a password for <see cref="ResumeLeaseCommand"/>, or empty.</param>
public sealed record GrantLeaseCommand(long TtlMs, ReadOnlyMemory<byte> PasswordHash = default) : Command
{
    internal static CommandDefinition<GrantLeaseCommand> Definition { get; } =
        new(kind: 112, Permission.None, static (_, ref reader) =>
            new(reader.ReadVarInt64(), reader.ReadLengthPrefixedBytes().ToArray())
        );

    public override string? Validate() =>
        LeaseRules.ValidateTtl(TtlMs) ?? (PasswordHash.IsEmpty ? null : LeaseRules.ValidatePasswordHash(PasswordHash));

    public override IEnumerable<(string Name, object Value)> DescribeFields() => [("ttlMs", TtlMs)];

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarInt64(TtlMs);
        writer.WriteLengthPrefixedBytes(PasswordHash.Span);
    }
}

/// <summary>Restarts the TTLs of leases. The payload of a success is <see cref="RenewedLeases"/>.</summary>
public sealed record RenewLeasesCommand(IReadOnlyList<ulong> LeaseIds) : Command
{
    internal static CommandDefinition<RenewLeasesCommand> Definition { get; } = new(kind: 113, Permission.None, Read);

    public override long PayloadSizeBytes => LeaseIds.Count * sizeof(ulong);

    public override bool IsUrgent => true;

    public override string? Validate() =>
        LeaseIds.Count is > 0 and <= LeaseRules.MaxLeasesPerRenewal
            ? null
            : $"A keep-alive must name 1 to {LeaseRules.MaxLeasesPerRenewal} leases, not {LeaseIds.Count}.";

    public override IEnumerable<(string Name, object Value)> DescribeFields() =>
        [("leases", string.Join(',', LeaseIds))];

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

/// <summary>Renews a lease and changes its TTL, if the password is correct.</summary>
/// <remarks>
/// This command is for protocols in which a client reconnects to its session with a password. The new TTL may take
/// effect even if the reply is lost, so the client must assume the shorter of the two TTLs until it has the reply.
/// </remarks>
public sealed record ResumeLeaseCommand(ulong LeaseId, ReadOnlyMemory<byte> PasswordHash, long TtlMs) : Command
{
    internal static CommandDefinition<ResumeLeaseCommand> Definition { get; } =
        new(kind: 114, Permission.None, static (_, ref reader) =>
            new(reader.ReadVarUInt64(), reader.ReadLengthPrefixedBytes().ToArray(), reader.ReadVarInt64())
        );

    public override string? Validate() =>
        LeaseRules.ValidateTtl(TtlMs) ?? LeaseRules.ValidatePasswordHash(PasswordHash);

    public override IEnumerable<(string Name, object Value)> DescribeFields() =>
        [("lease", (long)LeaseId), ("ttlMs", TtlMs)];

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64(LeaseId);
        writer.WriteLengthPrefixedBytes(PasswordHash.Span);
        writer.WriteVarInt64(TtlMs);
    }
}

/// <summary>Ends the sender's lease, and releases its locks at once.</summary>
/// <remarks>
/// If a cluster admin closes the lease of another user, the effect is that of <see cref="RevokeLeaseCommand"/>.
/// </remarks>
public sealed record CloseLeaseCommand(ulong LeaseId) : Command
{
    internal static CommandDefinition<CloseLeaseCommand> Definition { get; } =
        new(kind: 115, Permission.None, static (_, ref reader) => new(reader.ReadVarUInt64()))
        {
            NotifiesAllMembers = true,
        };

    public override string? Validate() => null;

    public override IEnumerable<(string Name, object Value)> DescribeFields() => [("lease", (long)LeaseId)];

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteVarUInt64(LeaseId);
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

    public override bool IsUrgent => true;

    public override string? Validate() => null;

    public override IEnumerable<(string Name, object Value)> DescribeFields() =>
        [("lease", (long)LeaseId), ("renewal", (long)RenewalPosition)];

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64(LeaseId);
        writer.WriteVarUInt64(RenewalPosition);
    }
}
