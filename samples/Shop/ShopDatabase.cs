using Microsoft.Data.Sqlite;

namespace Shop;

/// <summary>The shop's database: one SQLite file.</summary>
internal sealed class ShopDatabase : IDisposable
{
    private readonly string _connectionString;

    public ShopDatabase(string path)
    {
        _connectionString = new SqliteConnectionStringBuilder { DataSource = path, DefaultTimeout = 30 }.ToString();
        using var connection = OpenConnection();
        using var command = connection.CreateCommand();
        command.CommandText = """
            CREATE TABLE IF NOT EXISTS documents (number TEXT PRIMARY KEY, date TEXT NOT NULL, order_id TEXT NOT NULL, customer TEXT NOT NULL, cents INTEGER NOT NULL, credited_invoice TEXT);
            CREATE TABLE IF NOT EXISTS abandoned_orders (order_id TEXT PRIMARY KEY);
            CREATE UNIQUE INDEX IF NOT EXISTS documents_by_order_and_kind ON documents (order_id, credited_invoice IS NOT NULL);
            """;
        command.ExecuteNonQuery();
    }

    /// <summary>The lock that every write transaction must hold.</summary>
    public SemaphoreSlim WriteLock { get; } = new(1);

    public void Dispose() => WriteLock.Dispose();

    public SqliteConnection OpenConnection()
    {
        var connection = new SqliteConnection(_connectionString);
        connection.Open();
        return connection;
    }
}
