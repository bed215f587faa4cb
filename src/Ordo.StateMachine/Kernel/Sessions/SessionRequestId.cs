using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Identifies a request within a client session.</summary>
/// <param name="LowestPendingRequestNumber">
/// The lowest number for which the client still needs a response. The session discards all earlier responses.
/// </param>
public readonly record struct SessionRequestId(ulong SessionId, ulong RequestNumber, ulong LowestPendingRequestNumber)
{
    /// <summary>
    /// How many request numbers a session may use, starting at the lowest pending one. This limits the number of
    /// responses that the cluster stores for one session.
    /// </summary>
    public const int RequestWindowSize = 1024;

    /// <summary>Whether the request number is beyond the request window. Such a request is rejected.</summary>
    public bool IsOutsideWindow => RequestNumber - LowestPendingRequestNumber >= RequestWindowSize;

    /// <summary>Returns an error message if a field is invalid, and otherwise null.</summary>
    public string? Validate() =>
        SessionId > 0 && LowestPendingRequestNumber > 0 && RequestNumber >= LowestPendingRequestNumber
            ? null
            : "The session ID and the lowest awaited number (the number of the client's oldest unanswered request) "
                + "must both be at least 1. The request number must be at least the lowest awaited number.";

    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteVarUInt64(SessionId);
        writer.WriteVarUInt64(RequestNumber);
        writer.WriteVarUInt64(LowestPendingRequestNumber);
    }

    /// <summary>Reads what <see cref="WriteTo"/> wrote. The caller must validate the result.</summary>
    internal static SessionRequestId Read(ref ByteReader reader) =>
        new(reader.ReadVarUInt64(), reader.ReadVarUInt64(), reader.ReadVarUInt64());
}
