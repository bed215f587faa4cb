using System.Net;
using Ordo.Workers.Core.Framing;

namespace Ordo.Workers.Tcp;

/// <summary>The settings of a prime server.</summary>
/// <param name="ListenEndPoint">The address to listen on. Port 0 selects a free port.</param>
internal sealed record PrimeServerOptions(IPEndPoint ListenEndPoint)
{
    /// <summary>The default number of worker threads, as in the course project that this server reimplements.</summary>
    public const int DefaultWorkerCount = 3;

    /// <summary>
    /// The minimum number of worker threads. The course assignment that this server implements requires serving at
    /// least two clients concurrently.
    /// </summary>
    public const int MinWorkers = 2;

    /// <summary>
    /// The maximum number of worker threads. It bounds memory use, because each thread needs a few hundred KB.
    /// </summary>
    public const int MaxWorkers = 1024;

    /// <summary>The number of worker threads. Each serves one connection at a time.</summary>
    public int WorkerCount { get; init; } = DefaultWorkerCount;

    /// <summary>Whether clients send each number as a 32-bit big-endian integer instead of decimal text.</summary>
    public bool UseBinaryFraming { get; init; }

    public PrimeResponseFormat ResponseFormat { get; init; } = new();
}
