using Google.Protobuf.WellKnownTypes;
using Ordo.Protocol.V1;
using Ordo.Server.Json;
using Ordo.StateMachine;
using Enum = System.Enum;

namespace Ordo.Server.Operations;

/// <summary>Interprets fields that several requests have. A validation returns an error message, or null.</summary>
internal static class RequestFields
{
    /// <summary>
    /// How long a watch waits for a change by default. It is well below one minute, after which many proxies close a
    /// silent connection.
    /// </summary>
    public const long DefaultWatchMs = 30_000;

    /// <summary>
    /// Converts an unsigned field. A value that is too large becomes the largest <c>int</c>. A plain cast would make it
    /// negative, and validation would then report a value that makes no sense to the client.
    /// </summary>
    public static int ToInt32(uint number) => int.CreateSaturating(number);

    public static Command WithFence(this Command command, Fence? fence) =>
        fence is null ? command : command with { Fence = new CommandFence(fence.LockName, fence.Token) };

    public static SessionRequestId ToRequestId(this SessionRequest session) =>
        new(session.SessionId, session.RequestNumber, session.LowestPending, session.Nonce);

    public static string? ValidateEnum<T>(T value)
        where T : struct, Enum =>
        Enum.IsDefined(value) ? null : $"Invalid {typeof(T).Name} {value}. Use a value that the proto file defines.";

    public static string? ValidateWait(Duration? wait, TimeSpan max) =>
        wait is not null && (wait.ToMs() < 0 || wait.ToMs() > max.TotalMilliseconds)
            ? $"Invalid wait {TimeText.Format(wait)}. Use 0s to {max.TotalSeconds}s."
            : null;
}
