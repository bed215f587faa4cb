using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The place of a command in its client's session. Answers below the lowest awaited number are dropped (PROMISES 13).
/// </summary>
public readonly record struct SessionPlace(ulong SessionId, ulong Number, ulong LowestAwaited)
{
    /// <summary>
    /// How many numbers, from the lowest awaited one on, a session may use: all that one client makes members remember.
    /// </summary>
    public const int Window = 1024;

    /// <summary>
    /// Whether the client runs further ahead of itself than <see cref="Window"/>; such a request is refused.
    /// </summary>
    public bool IsOutsideWindow => Number - LowestAwaited >= Window;

    /// <summary>One line that says what is wrong, or null.</summary>
    public string? Check() =>
        SessionId > 0 && LowestAwaited > 0 && Number >= LowestAwaited
            ? null
            : "The session id and the lowest awaited number must be at least 1, and the request number not below the lowest awaited one.";

    internal void WriteTo(ByteWriter writer)
    {
        writer.Var(SessionId);
        writer.Var(Number);
        writer.Var(LowestAwaited);
    }

    /// <summary>Reads what <see cref="WriteTo"/> wrote; the caller checks it.</summary>
    internal static SessionPlace Read(ref ByteReader reader) => new(reader.Var(), reader.Var(), reader.Var());
}
