using System.Net;
using Ordo.Workers.Core.Framing;

namespace Ordo.Workers.Tcp;

/// <summary>What a prime server is told at its start.</summary>
/// <param name="ListenEndPoint">Where to listen; port 0 is a free one.</param>
internal sealed record PrimeServerOptions(IPEndPoint ListenEndPoint)
{
    /// <summary>The original has three.</summary>
    public const int DefaultWorkerCount = 3;

    /// <summary>Two clients at least are served at the same time.</summary>
    public const int MinWorkers = 2;

    /// <summary>A thread costs some hundred KB; whoever needs more than this needs another kind of server.</summary>
    public const int MaxWorkers = 1024;

    /// <summary>Threads, each of which serves one connection at a time. Default 3; 2 to 1024.</summary>
    public int WorkerCount { get; init; } = DefaultWorkerCount;

    /// <summary>Whether numbers come as four bytes instead of text.</summary>
    public bool UseBinaryFraming { get; init; }

    public PrimeResponseFormat ResponseFormat { get; init; } = new();
}
