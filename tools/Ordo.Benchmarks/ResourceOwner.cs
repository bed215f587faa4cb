using Microsoft.Extensions.Hosting;
using Ordo.TestKit;

namespace Ordo.Benchmarks;

/// <summary>Keeps servers and clients, and disposes of them in reverse order. It can be used again afterward.</summary>
internal abstract class ResourceOwner : IAsyncDisposable
{
    private readonly Stack<object> _resources = [];

    public T Own<T>(T resource)
        where T : notnull
    {
        _resources.Push(resource);
        return resource;
    }

    /// <summary>Closes the clients and stops the servers. This is also required after a failed start.</summary>
    public async ValueTask DisposeAsync()
    {
        while (_resources.TryPop(out var resource))
        {
            if (resource is TestChildProcess server)
            {
                await server.KillWithDescendantsAsync();
            }
            else if (resource is IHost host)
            {
                await host.StopAsync();
            }

            if (resource is IAsyncDisposable disposable)
            {
                await disposable.DisposeAsync();
            }
            else
            {
                ((IDisposable)resource).Dispose();
            }
        }
    }
}
