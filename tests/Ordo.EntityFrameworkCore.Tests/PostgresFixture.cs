namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Starts one PostgreSQL server for a test class, when its first test needs it.</summary>
public sealed class PostgresFixture : IDatabaseFixture
{
    public PostgresServer? Server { get; private set; }

    public async Task StartAsync() => Server ??= await PostgresServer.StartAsync();

    public string GetConnectionString(string database) => Server!.GetConnectionString(database);

    public DbContextOptionsBuilder UseProvider(DbContextOptionsBuilder options, string connectionString) =>
        options.UseNpgsql(connectionString);

    public ValueTask DisposeAsync() => Server?.DisposeAsync() ?? ValueTask.CompletedTask;
}
