namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Starts one PostgreSQL server for a test class, when its first test needs it.</summary>
public sealed class PostgresFixture : IAsyncDisposable
{
    private PostgresServer? _server;

    public async Task<PostgresServer> GetServerAsync() => _server ??= await PostgresServer.StartAsync();

    public ValueTask DisposeAsync() => _server?.DisposeAsync() ?? ValueTask.CompletedTask;
}
