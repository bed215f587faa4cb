using System;
using Ordo.Machine;

namespace Ordo.State;

/// <summary>
/// What stands before every command: who submitted it first, when, and its place within a session if it has one.
/// </summary>
internal readonly record struct EnvelopeHead(Origin Origin, long TimeMs, SessionPlace? Session, Taken? Taken = null)
{
    private const byte HasSession = 1;
    private const byte IsOfToday = 2;
    private const byte HasTaken = 4;

    /// <summary>Whether the command is of the first form, which is read for ever and no longer written.</summary>
    /// <remarks>A create of that form keeps keys for 24 hours where it does not say how long, and a remove leaves no
    /// trace. The form stands in the head, so that a request sent again by a newer member is still the same
    /// request.</remarks>
    public bool IsFirstForm { get; private init; }

    /// <summary>One line that says what is wrong, or null.</summary>
    public string? Check()
    {
        if (!Origin.IsValid)
        {
            return "The origin must have a member, a boot number and a number from 1 on.";
        }

        return TimeMs is < 0 or > CommandCodec.MaxTimeMs
            ? "The time must be 0 to 253402300799999 unix milliseconds (the year 9999)."
            : Session?.Check();
    }

    public void WriteTo(ByteWriter writer)
    {
        writer.Var((ulong)Origin.Member.Value);
        writer.Var(Origin.Boot);
        writer.Var(Origin.Number);
        writer.Var((ulong)TimeMs);
        writer.Byte(
            (byte)(
                (Session.HasValue ? HasSession : 0) | (IsFirstForm ? 0 : IsOfToday) | (Taken.HasValue ? HasTaken : 0)
            )
        );
        Session?.WriteTo(writer);
        Taken?.WriteTo(writer);
    }

    public static EnvelopeHead Read(ref ByteReader reader)
    {
        var origin = new Origin(new MemberId(reader.Count(MemberId.Max)), reader.Var(), reader.Var());
        var timeMs = (long)reader.Var();
        var flags = reader.Byte();
        SessionPlace? session = (flags & HasSession) != 0 ? SessionPlace.Read(ref reader) : null;
        Taken? taken = (flags & HasTaken) != 0 ? State.Taken.Read(ref reader) : null;
        var head = new EnvelopeHead(origin, timeMs, session, taken) { IsFirstForm = (flags & IsOfToday) == 0 };
        if (head.Check() is not null || flags > (HasSession | IsOfToday | HasTaken))
        {
            reader.Fail();
        }

        return head;
    }
}

/// <summary>
/// What the member that took a command adds to it: its wall clock, and how many bytes it lets all topics have.
/// </summary>
/// <remarks>
/// It stands in the order, since every member must go by the same, and outside of what names a request.
/// </remarks>
public readonly record struct Taken(long ClockMs, long TopicRoom)
{
    internal void WriteTo(ByteWriter writer)
    {
        writer.Var((ulong)Math.Clamp(ClockMs, 0, CommandCodec.MaxTimeMs)); // A clock before 1970 would order what no member can read.
        writer.Var((ulong)TopicRoom);
    }

    internal static Taken Read(ref ByteReader reader)
    {
        var taken = new Taken((long)reader.Var(), (long)reader.Var());
        if (taken.ClockMs is < 0 or > CommandCodec.MaxTimeMs || taken.TopicRoom < 0)
        {
            reader.Fail();
        }

        return taken;
    }
}
