using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The result of a successful <see cref="CreateLeaseCommand"/>.</summary>
public sealed record GrantedLease(ulong LeaseId) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 64, static (ref reader) => new GrantedLease(reader.ReadVarUInt64()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteVarUInt64(LeaseId);
}

/// <summary>The result of a <see cref="RenewLeasesCommand"/>.</summary>
/// <param name="TtlsMs">
/// The TTL of each lease, in the order of the command. It is 0 if the lease has ended or belongs to another user.
/// </param>
public sealed record RenewedLeases(IReadOnlyList<long> TtlsMs) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 65, Read);

    public bool Equals(RenewedLeases? other) => other is not null && TtlsMs.SequenceEqual(other.TtlsMs);

    public override int GetHashCode() => TtlsMs.Count;

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)TtlsMs.Count);
        foreach (var ttlMs in TtlsMs)
        {
            writer.WriteVarInt64(ttlMs);
        }
    }

    private static RenewedLeases Read(ref ByteReader reader)
    {
        var ttlsMs = new long[reader.ReadBoundedVarInt32(LeaseRules.MaxLeasesPerRenewal)];
        for (var i = 0; i < ttlsMs.Length; i++)
        {
            ttlsMs[i] = reader.ReadVarInt64();
        }

        return new RenewedLeases(ttlsMs);
    }
}
