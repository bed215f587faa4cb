using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ordo.Client;

/// <summary>How a replica travels and is saved.</summary>
public sealed record ReplicaOptions
{
    /// <summary>
    /// How commands and the state become JSON. By default a member that this program does not know is an error.
    /// </summary>
    /// <remarks>
    /// All replicas must read each other's JSON: roll out programs that read something new before one that writes it.
    /// </remarks>
    public JsonSerializerOptions Json { get; init; } =
        new(JsonSerializerDefaults.Web) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow };

    /// <summary>
    /// After how many commands, or 8 MiB of them, one replica saves the state for all: 1 to 1 000 000. Default 10 000.
    /// </summary>
    public int CheckpointEvery { get; init; } = 10_000;

    /// <summary>Where the replica tells what goes wrong; nowhere by default.</summary>
    public ILogger Log { get; init; } = NullLogger.Instance;
}
