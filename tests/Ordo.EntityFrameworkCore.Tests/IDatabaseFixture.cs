namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>A database server that the tests of one class share.</summary>
public interface IDatabaseFixture : IAsyncDisposable
{
    /// <summary>Starts the server, unless an earlier test has started it.</summary>
    Task StartAsync();

    string GetConnectionString(string database);

    DbContextOptionsBuilder UseProvider(DbContextOptionsBuilder options, string connectionString);
}
