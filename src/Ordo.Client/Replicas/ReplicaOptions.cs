using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ordo.Client;

/// <summary>The options for a replica's serialization, checkpoints, startup and logging.</summary>
public sealed record ReplicaOptions
{
    /// <summary>
    /// The options for serializing the state, commands and results as JSON. By default, public fields are included, and
    /// a constructor parameter without a default value is required. With any options, an unknown JSON property is an
    /// error, read-only members are restored, and enums are written by name unless you add a converter for them.
    /// </summary>
    /// <remarks>
    /// All replicas must be able to read every command. Upgrade all of them before you submit a new kind of command.
    /// </remarks>
    public JsonSerializerOptions JsonOptions { get; init; } =
        new(JsonSerializerDefaults.Web)
        {
            IncludeFields = true,
            NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
            RespectRequiredConstructorParameters = true,
            UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        };

    /// <summary>
    /// The approximate number of commands between checkpoints, from 1 to 1,000,000. The default is 10,000. Large
    /// commands cause an earlier checkpoint. The replica saves one when the new commands total 8 MiB or half the size
    /// of the state, whichever is larger.
    /// </summary>
    public int CheckpointInterval { get; init; } = 10_000;

    /// <summary>
    /// The maximum number of command results to keep, so that a retry with the same idempotency key can return the
    /// original result. The oldest results are dropped first. The results are part of each checkpoint and take at most
    /// 8 MiB. A checkpoint omits a result that JSON cannot restore. The value must be at least 1. The default
    /// is 10,000.
    /// </summary>
    public int MaxStoredResults { get; init; } = 10_000;

    /// <summary>
    /// How long the host waits at startup for a replica from <c>AddOrdoReplica</c> to catch up. After this time, the
    /// host starts anyway and the replica continues in the background. Until the replica has caught up, its health
    /// check fails, and <c>Read</c> and <c>SubmitAsync</c> throw. The default is 10 seconds. Use
    /// <see cref="Timeout.InfiniteTimeSpan"/> to wait without a limit.
    /// </summary>
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The logger for the replica's failures. By default, nothing is logged. <c>AddOrdoReplica</c> replaces it with the
    /// host's logger.
    /// </summary>
    public ILogger Logger { get; init; } = NullLogger.Instance;
}
