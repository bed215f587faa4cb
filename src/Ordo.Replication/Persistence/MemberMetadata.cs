using System.Collections.Frozen;
using Ordo.Primitives;

namespace Ordo.Replication;

/// <summary>
/// Pairs an incarnation (one process start of a member) with a log record number. In the data directory's identity
/// file, the number refers to the first record of that process. In a status message or handshake, it refers to the last
/// flushed record.
/// </summary>
/// <remarks>
/// An incarnation is a 64-bit ID. Its highest 20 bits are the member's generation, which increases when the data
/// directory is replaced. A 20-bit start counter and 24 random bits follow.
/// </remarks>
public readonly record struct IncarnationRecord(ulong Incarnation, ulong RecordNumber)
{
    /// <summary>The random bits distinguish starts from different copies of the same directory.</summary>
    private const int RandomBitCount = 24;

    /// <summary>
    /// The largest <see cref="MemberId.Generation"/>. A generation distinguishes the successive data directories of one
    /// member, and must fit in 20 bits. An added or replaced member takes the cluster configuration's version as its
    /// generation. This constant therefore also limits that version.
    /// </summary>
    public const int MaxGeneration = 0xF_FFFF;

    private const int GenerationShift = 44;

    /// <summary>
    /// Returns the lower bound for the process start IDs (incarnations) of the member's current data directory. The
    /// bound is above all IDs that the member used with earlier, replaced directories.
    /// </summary>
    public static ulong GetBaseIncarnation(MemberId member) => (ulong)member.Generation << GenerationShift;

    public static int GetGeneration(ulong incarnation) => (int)(incarnation >> GenerationShift);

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
/// The data that a member stores with every log record. It consists of the cluster time and the last flushed record
/// that each peer has reported.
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
    /// Returns a copy of the metadata that includes a peer's last flushed record. A report that is older than the
    /// stored report is ignored, because messages from before the peer's restart can arrive late.
    /// </summary>
    public MemberMetadata WithPeerIncarnationRecord(MemberId member, IncarnationRecord flushed)
    {
        // Keep one entry per member, even if its data directory is replaced. Reports from the new directory have higher
        // incarnations, so they win the comparison below.
        member = member.WithoutGeneration;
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
    /// Returns a copy of the metadata that omits a peer's reported progress. Use it when the peer ran on an outdated
    /// copy of its data directory. Progress reported from that copy would make the correct directory look outdated too.
    /// </summary>
    public MemberMetadata WithoutPeerIncarnationRecord(MemberId member) =>
        PeerIncarnationRecords.ContainsKey(member.WithoutGeneration)
            ? this with
            {
                PeerIncarnationRecords = PeerIncarnationRecords
                    .Where(peer => peer.Key != member.WithoutGeneration)
                    .ToFrozenDictionary(),
            }
            : this;

    /// <summary>
    /// Returns how far the peer <paramref name="member"/> has flushed its own write-ahead log, as the peer reported it.
    /// The result holds the ID of the peer's process start and the number of its last flushed log record. Both are 0 if
    /// this metadata has no report from the peer.
    /// </summary>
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
