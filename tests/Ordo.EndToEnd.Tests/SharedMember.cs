namespace Ordo.EndToEnd.Tests;

/// <summary>A single-member cluster for all tests that inject no fault. It starts on first use.</summary>
/// <remarks>
/// Several tests use the member and its working directory at once. A test needs its own cluster if it changes users or
/// settings, or if it checks a complete list or the member's log.
/// </remarks>
public sealed class SharedMember : IAsyncDisposable
{
    private static int _nameCount;

    private readonly Lock _lock = new();
    private Task<OrdoUpCluster>? _startup;

    /// <summary>Returns a name for a sequence, topic, lock or file that no other test uses.</summary>
    public static string CreateUniqueName() => $"name{Interlocked.Increment(ref _nameCount):000}";

    public async ValueTask DisposeAsync()
    {
        if (_startup is { IsCompletedSuccessfully: true })
        {
            var cluster = await GetClusterAsync();
            await cluster.DisposeAsync();
        }
    }

    /// <summary>Returns the cluster, which the caller must not dispose of.</summary>
    internal Task<OrdoUpCluster> GetClusterAsync()
    {
        lock (_lock)
        {
            return _startup ??= OrdoUpCluster.StartAsync(members: 1);
        }
    }
}
