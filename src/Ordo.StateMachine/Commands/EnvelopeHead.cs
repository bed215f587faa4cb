using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The fields that precede every command in the log. They are not part of the request's digest.</summary>
/// <param name="TimeMs">The cluster time, in Unix milliseconds, or 0 if the leader did not advance it.</param>
/// <param name="ClockMs">
/// The wall clock of the member that received the request, in Unix milliseconds. Commands of the first feature level
/// do not have it.
/// </param>
internal readonly record struct EnvelopeHead(
    Origin Origin,
    long TimeMs,
    SessionPlace? Session,
    long? ClockMs,
    Principal Principal
)
{
    private const byte HasSession = 1;
    private const byte HasClock = 2;
    private const int PrincipalKindShift = 2;

    /// <summary>Returns a message that describes the first invalid field, or null if all are valid.</summary>
    public string? Check()
    {
        if (!Origin.IsValid)
        {
            return "The origin must have a member, a boot number and a number from 1 on.";
        }

        return TimeMs is < 0 or > CommandCodec.MaxTimeMs || ClockMs is < 0 or > CommandCodec.MaxTimeMs
            ? "The time must be 0 to 253402300799999 unix milliseconds (the year 9999)."
            : Session?.Check();
    }

    public void WriteTo(ByteWriter writer)
    {
        writer.Var((ulong)Origin.Member.Value);
        writer.Var(Origin.Boot);
        writer.Var(Origin.Number);
        writer.Var((ulong)TimeMs);
        var flags = (Session.HasValue ? HasSession : 0) | (ClockMs.HasValue ? HasClock : 0);
        writer.Byte((byte)(flags | ((int)Principal.Kind << PrincipalKindShift)));
        Session?.WriteTo(writer);
        if (ClockMs is { } clockMs)
        {
            writer.Var((ulong)clockMs);
        }

        Principal.WriteId(writer);
    }

    public static EnvelopeHead Read(ref ByteReader reader)
    {
        var origin = new Origin(new MemberId(reader.Count(MemberId.Max)), reader.Var(), reader.Var());
        var timeMs = (long)reader.Var();
        var flags = reader.Byte();
        SessionPlace? session = (flags & HasSession) != 0 ? SessionPlace.Read(ref reader) : null;
        long? clockMs = (flags & HasClock) != 0 ? (long)reader.Var() : null;
        var principal = Principal.Read((PrincipalKind)(flags >> PrincipalKindShift), ref reader);
        var head = new EnvelopeHead(origin, timeMs, session, clockMs, principal);
        if (head.Check() is not null || principal.Kind > PrincipalKind.Certificate)
        {
            reader.Fail();
        }

        return head;
    }
}
