using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Identifies a request within a client session.</summary>
/// <param name="LowestPendingRequestNumber">
/// The lowest request number for which the client still needs a response. The session discards all earlier responses.
/// </param>
/// <param name="Nonce">
/// A random number that the client keeps for all attempts of the request. If a client process is cloned, for example
/// with its virtual machine, both copies use the same session and request numbers. Without the nonce, the request of
/// one copy would look like a retry of the other's, and both would get the same IDs.
/// </param>
public readonly record struct SessionRequestId(
    ulong SessionId,
    ulong RequestNumber,
    ulong LowestPendingRequestNumber,
    ulong Nonce = 0
)
{
    /// <summary>
    /// Limits how far a client may run ahead of its oldest pending request. For example, while request 1 is pending,
    /// the client may send requests up to 1,024. This limits how many responses the cluster stores for one session.
    /// </summary>
    public const int RequestWindowSize = 1024;

    /// <summary>
    /// Whether this request is too far ahead of the oldest pending request. If so, the cluster rejects it. See
    /// <see cref="RequestWindowSize"/>.
    /// </summary>
    public bool IsOutsideWindow => RequestNumber - LowestPendingRequestNumber >= RequestWindowSize;

    /// <summary>Returns an error message if a field is invalid, and otherwise null.</summary>
    public string? Validate() =>
        SessionId > 0 && LowestPendingRequestNumber > 0 && RequestNumber >= LowestPendingRequestNumber
            ? null
            : "The session ID and the lowest pending number must both be at least 1. The lowest pending number "
                + "identifies the client's oldest unanswered request, so it must not exceed the current request "
                + "number.";

    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteVarUInt64(SessionId);
        writer.WriteVarUInt64(RequestNumber);
        writer.WriteVarUInt64(LowestPendingRequestNumber);
        writer.WriteVarUInt64(Nonce);
    }

    /// <summary>Reads what <see cref="WriteTo"/> wrote. The caller must validate the result.</summary>
    internal static SessionRequestId Read(ref ByteReader reader) =>
        new(reader.ReadVarUInt64(), reader.ReadVarUInt64(), reader.ReadVarUInt64(), reader.ReadVarUInt64());
}
