using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ordo.Client;

/// <summary>How a replica travels and is saved.</summary>
public sealed record ReplicaOptions
{
    /// <summary>
    /// How commands become JSON. By default, public fields are included and an unknown member is an error. These
    /// options do not affect the state, which is saved field by field or by your own serializer.
    /// </summary>
    /// <remarks>
    /// All replicas must read each other's JSON: roll out programs that read something new before one that writes it.
    /// </remarks>
    public JsonSerializerOptions JsonOptions { get; init; } =
        new(JsonSerializerDefaults.Web)
        {
            IncludeFields = true,
            UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        };

    /// <summary>
    /// After how many commands, or 8 MiB of them, one replica saves the state for all: 1 to 1 000 000. Default 10 000.
    /// </summary>
    public int CheckpointInterval { get; init; } = 10_000;

    /// <summary>
    /// For how many of the newest commands with an idempotency key the result is stored, so that a retry can return it.
    /// The results are part of each checkpoint and take at most 8 MiB. It must be at least 1. The default is 10,000.
    /// </summary>
    public int MaxStoredResults { get; init; } = 10_000;

    /// <summary>
    /// How long <c>AddReplica</c> delays the start of the host. After that, the host starts and the replica keeps
    /// joining in the background. Until it has joined, its calls throw and its health check fails. The default is 10
    /// seconds. <see cref="Timeout.InfiniteTimeSpan"/> waits until the replica has joined.
    /// </summary>
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Where the replica tells what goes wrong; nowhere by default.</summary>
    public ILogger Logger { get; init; } = NullLogger.Instance;
}
