using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;
using Ordo.Systems.Olympics.Core;

namespace Ordo.Systems.Olympics.Registry;

/// <summary>Uses the dispatcher's registry. Every call, including each heartbeat, returns a new copy of it.</summary>
internal sealed class RemoteRegistryStore(string dispatcher) : IRegistryStore, IDisposable
{
    private const int MaxResponseBytes = 4 << 20;

    private readonly Uri _url = new($"http://{dispatcher}{MemoryRegistryStore.RequestPath}");
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false })
    {
        Timeout = TimeSpan.FromSeconds(10),
        MaxResponseContentBufferSize = MaxResponseBytes,
    };

    // Calls run one at a time, so that an older copy never replaces a newer one.
    private readonly SemaphoreSlim _callLock = new(1);
    private volatile RegistryState _copy = new();

    public T Read<T>(Func<RegistryState, T> read) => read(_copy);

    public Task<string?> SubmitAsync(RegistryChange change) => CallAsync(change);

    public Task SyncAsync() => CallAsync(change: null);

    public void Dispose()
    {
        _http.Dispose();
        _callLock.Dispose();
    }

    private async Task<string?> CallAsync(RegistryChange? change)
    {
        await _callLock.WaitAsync();
        try
        {
            using var response = await _http.PostAsJsonAsync(_url, change, JsonSerializerOptions.Strict);
            var body = await response.Content.ReadFromJsonAsync<RegistryResponse>(JsonSerializerOptions.Strict)
                ?? throw new JsonException();
            _copy = body.State;
            return body.Result;
        }
        catch (JsonException)
        {
            throw new RequestFailedException(
                $"The server at {dispatcher} is not a dispatcher of this system. Start every server with "
                    + "'ordo systems olympics', and pass --replicated to all of them or to none."
            );
        }
        catch (Exception failure)
            when (failure is HttpRequestException or SocketException or OperationCanceledException)
        {
            throw new RequestFailedException(
                $"The dispatcher at {dispatcher} did not respond. Check that it is running."
            );
        }
        finally
        {
            _callLock.Release();
        }
    }
}
