using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The place of a command in its client's session. Answers below the lowest awaited number are dropped (INVARIANTS 13).
/// </summary>
public readonly record struct SessionRequestId(ulong SessionId, ulong RequestNumber, ulong LowestPendingRequestNumber)
{
    /// <summary>
    /// How many numbers, from the lowest awaited one on, a session may use: all that one client makes members remember.
    /// </summary>
    public const int RequestWindowSize = 1024;

    /// <summary>
    /// Whether the client runs further ahead of itself than <see cref="RequestWindowSize"/>; such a request is refused.
    /// </summary>
    public bool IsOutsideWindow => RequestNumber - LowestPendingRequestNumber >= RequestWindowSize;

    /// <summary>One line that says what is wrong, or null.</summary>
    public string? Validate() =>
        SessionId > 0 && LowestPendingRequestNumber > 0 && RequestNumber >= LowestPendingRequestNumber
            ? null
            : "The session id and the lowest awaited number must be at least 1, and the request number not below the lowest awaited one.";

    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteVarUInt64(SessionId);
        writer.WriteVarUInt64(RequestNumber);
        writer.WriteVarUInt64(LowestPendingRequestNumber);
    }

    /// <summary>Reads what <see cref="WriteTo"/> wrote; the caller checks it.</summary>
    internal static SessionRequestId Read(ref ByteReader reader) =>
        new(reader.ReadVarUInt64(), reader.ReadVarUInt64(), reader.ReadVarUInt64());
}
