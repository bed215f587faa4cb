using System.Collections.Frozen;
using Ordo.Primitives;

namespace Ordo.Replication;

/// <summary>
/// One start of a member over its directory, and a record of its log: the first it wrote, or the newest flushed one.
/// </summary>
public readonly record struct IncarnationRecord(ulong Incarnation, ulong RecordNumber)
{
    /// <summary>
    /// So many bits are random, so that starts over copies of one directory differ (INVARIANTS 9); the others count.
    /// </summary>
    private const int RandomBitCount = 24;

    /// <summary>
    /// How often the members of a cluster can change: the highest bits of a boot number tell the life of its member.
    /// </summary>
    public const int MaxGeneration = 0xF_FFFF;

    private const int GenerationShift = 44; // Below it are the random bits, and a million starts.

    /// <summary>Stands for a member that has run but whose starts are unknown. Real boot numbers are higher.</summary>
    public static IncarnationRecord Unknown => new(Incarnation: 1, RecordNumber: 0);

    /// <summary>
    /// Every boot number of a life is above this one, and so above those of the lives before (INVARIANTS 12).
    /// </summary>
    public static ulong GetBaseIncarnation(MemberId member) => (ulong)member.Generation << GenerationShift;

    public static ulong GetNextIncarnation(ulong last, uint random) =>
        (((last >> RandomBitCount) + 1) << RandomBitCount) | (random & ((1u << RandomBitCount) - 1));

    internal void Write(ByteWriter writer)
    {
        writer.WriteVarUInt64(Incarnation);
        writer.WriteVarUInt64(RecordNumber);
    }

    internal static IncarnationRecord Read(ref ByteReader reader) =>
        new(reader.ReadVarUInt64(), reader.ReadVarUInt64());
}

/// <summary>
/// What a member writes with each record of its log: the cluster's age, and what the others have shown to have flushed.
/// </summary>
public sealed record MemberMetadata(
    ClusterTimeCheckpoint ClusterTimeCheckpoint,
    FrozenDictionary<MemberId, IncarnationRecord> PeerIncarnationRecords
)
{
    public static MemberMetadata Empty { get; } = new(default, FrozenDictionary<MemberId, IncarnationRecord>.Empty);

    public MemberMetadata WithClusterTimeCheckpoint(ClusterTimeCheckpoint checkpoint) =>
        checkpoint == ClusterTimeCheckpoint ? this : this with { ClusterTimeCheckpoint = checkpoint };

    /// <summary>
    /// The same with what another member has flushed, if that is news; messages of its earlier starts may come late.
    /// </summary>
    public MemberMetadata WithPeerIncarnationRecord(MemberId member, IncarnationRecord flushed)
    {
        member = member.WithoutGeneration; // A later life has higher boot numbers.
        var known = PeerIncarnationRecords.GetValueOrDefault(member);
        return (flushed.Incarnation, flushed.RecordNumber).CompareTo((known.Incarnation, known.RecordNumber)) <= 0
            ? this
            : this with
            {
                PeerIncarnationRecords = new Dictionary<MemberId, IncarnationRecord>(PeerIncarnationRecords)
                {
                    [member] = flushed,
                }.ToFrozenDictionary(),
            };
    }

    /// <summary>
    /// The same without a member that ran over an old copy: what it told then is not in its newest directory.
    /// </summary>
    /// <remarks>
    /// The fact that the member has run is kept. Otherwise a named cluster would accept it with an empty directory.
    /// </remarks>
    public MemberMetadata WithPeerIncarnationUnknown(MemberId member) =>
        GetPeerIncarnationRecord(member).Incarnation > IncarnationRecord.Unknown.Incarnation
            ? this with
            {
                PeerIncarnationRecords = new Dictionary<MemberId, IncarnationRecord>(PeerIncarnationRecords)
                {
                    [member.WithoutGeneration] = IncarnationRecord.Unknown,
                }.ToFrozenDictionary(),
            }
            : this;

    /// <summary>What another member has shown to have flushed; the default when nothing is known.</summary>
    public IncarnationRecord GetPeerIncarnationRecord(MemberId member) =>
        PeerIncarnationRecords.GetValueOrDefault(member.WithoutGeneration);

    internal void Write(ByteWriter writer)
    {
        writer.WriteVarInt64(ClusterTimeCheckpoint.ClusterTimeMs);
        writer.WriteVarInt64(ClusterTimeCheckpoint.WallClockUnixMs);
        writer.WriteVarUInt64((ulong)PeerIncarnationRecords.Count);
        foreach (var (member, last) in PeerIncarnationRecords)
        {
            writer.WriteByte((byte)member.Value);
            last.Write(writer);
        }
    }

    internal static MemberMetadata Read(ref ByteReader reader)
    {
        var checkpoint = new ClusterTimeCheckpoint(reader.ReadVarInt64(), reader.ReadVarInt64());
        var count = reader.ReadBoundedVarInt32(MemberId.MaxValue);
        var peerIncarnations = new Dictionary<MemberId, IncarnationRecord>(count);
        for (var i = 0; i < count && !reader.HasFailed; i++)
        {
            peerIncarnations[new MemberId(reader.ReadByte())] = IncarnationRecord.Read(ref reader);
        }

        return new MemberMetadata(checkpoint, peerIncarnations.ToFrozenDictionary());
    }
}
