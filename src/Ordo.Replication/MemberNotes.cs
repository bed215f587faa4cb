using System.Collections.Frozen;
using Ordo.Primitives;

namespace Ordo.Replication;

/// <summary>
/// One start of a member over its directory, and a record of its log: the first it wrote, or the newest flushed one.
/// </summary>
public readonly record struct Incarnation(ulong Boot, ulong Record)
{
    /// <summary>
    /// So many bits are random, so that starts over copies of one directory differ (PROMISES 9); the others count.
    /// </summary>
    private const int RandomBits = 24;

    /// <summary>
    /// How often the members of a cluster can change: the highest bits of a boot number tell the life of its member.
    /// </summary>
    public const int MaxLife = 0xF_FFFF;

    private const int LifeAt = 44; // Below it are the random bits, and a million starts.

    /// <summary>Stands for a member that has run but whose starts are unknown. Real boot numbers are higher.</summary>
    public static Incarnation Unknown => new(Boot: 1, Record: 0);

    /// <summary>
    /// Every boot number of a life is above this one, and so above those of the lives before (PROMISES 12).
    /// </summary>
    public static ulong FirstBoot(MemberId member) => (ulong)member.Life << LifeAt;

    public static ulong NextBoot(ulong last, uint random) =>
        (((last >> RandomBits) + 1) << RandomBits) | (random & ((1u << RandomBits) - 1));

    internal void Write(ByteWriter writer)
    {
        writer.Var(Boot);
        writer.Var(Record);
    }

    internal static Incarnation Read(ref ByteReader reader) => new(reader.Var(), reader.Var());
}

/// <summary>
/// What a member writes with each record of its log: the cluster's age, and what the others have shown to have flushed.
/// </summary>
public sealed record MemberNotes(AgeNote Age, FrozenDictionary<MemberId, Incarnation> Others)
{
    public static MemberNotes None { get; } = new(default, FrozenDictionary<MemberId, Incarnation>.Empty);

    public MemberNotes With(AgeNote age) => age == Age ? this : this with { Age = age };

    /// <summary>
    /// The same with what another member has flushed, if that is news; messages of its earlier starts may come late.
    /// </summary>
    public MemberNotes With(MemberId member, Incarnation flushed)
    {
        member = member.Number; // A later life has higher boot numbers.
        var known = Others.GetValueOrDefault(member);
        return (flushed.Boot, flushed.Record).CompareTo((known.Boot, known.Record)) <= 0
            ? this
            : this with
            {
                Others = new Dictionary<MemberId, Incarnation>(Others) { [member] = flushed }.ToFrozenDictionary(),
            };
    }

    /// <summary>
    /// The same without a member that ran over an old copy: what it told then is not in its newest directory.
    /// </summary>
    /// <remarks>
    /// The fact that the member has run is kept. Otherwise a named cluster would accept it with an empty directory.
    /// </remarks>
    public MemberNotes Without(MemberId member) =>
        Of(member).Boot > Incarnation.Unknown.Boot
            ? this with
            {
                Others = new Dictionary<MemberId, Incarnation>(Others)
                {
                    [member.Number] = Incarnation.Unknown,
                }.ToFrozenDictionary(),
            }
            : this;

    /// <summary>What another member has shown to have flushed; the default when nothing is known.</summary>
    public Incarnation Of(MemberId member) => Others.GetValueOrDefault(member.Number);

    internal void Write(ByteWriter writer)
    {
        writer.Signed(Age.AgeMs);
        writer.Signed(Age.UnixMs);
        writer.Var((ulong)Others.Count);
        foreach (var (member, last) in Others)
        {
            writer.Byte((byte)member.Value);
            last.Write(writer);
        }
    }

    internal static MemberNotes Read(ref ByteReader reader)
    {
        var age = new AgeNote(reader.Signed(), reader.Signed());
        var count = reader.Count(MemberId.Max);
        var others = new Dictionary<MemberId, Incarnation>(count);
        for (var i = 0; i < count && !reader.Failed; i++)
        {
            others[new MemberId(reader.Byte())] = Incarnation.Read(ref reader);
        }

        return new MemberNotes(age, others.ToFrozenDictionary());
    }
}
