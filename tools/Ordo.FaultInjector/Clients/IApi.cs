using System.Text;
using Ordo.Client;

namespace Ordo.FaultInjector;

/// <summary>Reads and writes counters through one of Ordo's APIs.</summary>
internal interface IApi : IAsyncDisposable
{
    /// <summary>The timeout of one attempt, for the APIs that do not retry by themselves.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    Task<Reply> WriteAsync(Write write);

    /// <summary>Reads the value linearizably.</summary>
    Task<Reply> ReadAsync(Counter counter);
}

/// <param name="HasKey">Whether to send the ID as an idempotency key.</param>
internal sealed record Write(Counter Counter, bool HasKey, LockFence? Fence = null)
{
    public string Id { get; } = Random.Shared.GetHexString(16, lowercase: true);

    public string? Key => HasKey ? Id : null;

    public byte[] Data => Encoding.UTF8.GetBytes(Id);
}
