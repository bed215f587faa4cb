using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Ordo.Systems.Olympics.Core;

namespace Ordo.Systems.Olympics.Registry;

/// <summary>The result of a change, and the registry after that change.</summary>
internal sealed record RegistryResponse(string? Result, RegistryState State);

/// <summary>Keeps the registry in the dispatcher's memory, and serves it to the other servers.</summary>
internal sealed class MemoryRegistryStore : IRegistryStore
{
    public const string RequestPath = "/registry";

    private readonly Lock _lock = new();
    private readonly RegistryState _state = new();

    public T Read<T>(Func<RegistryState, T> read)
    {
        lock (_lock)
        {
            return read(_state);
        }
    }

    public Task<string?> SubmitAsync(RegistryChange change)
    {
        lock (_lock)
        {
            return Task.FromResult(_state.Apply(change));
        }
    }

    public Task SyncAsync() => Task.CompletedTask;

    /// <summary>Serves a <see cref="RemoteRegistryStore"/>. The request is a change, or null to only read.</summary>
    public async Task HandleAsync(HttpContext context)
    {
        RegistryChange? change;
        try
        {
            change = await JsonSerializer.DeserializeAsync<RegistryChange>(
                context.Request.Body,
                JsonSerializerOptions.Strict,
                context.RequestAborted
            );
        }
        catch (Exception failure) when (failure is JsonException or NotSupportedException)
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return;
        }

        var result = change is null ? null : await SubmitAsync(change);
        var response = Read(state => JsonSerializer.Serialize(new RegistryResponse(result, state)));
        context.Response.ContentType = "application/json";
        await context.Response.WriteAsync(response, context.RequestAborted);
    }
}
