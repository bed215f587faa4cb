using Npgsql;

namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Starts a PostgreSQL server on which every table of the application has row-level security.</summary>
/// <remarks>The tests connect as one tenant. <see cref="RowLevelSecurityTests"/> switches between tenants.</remarks>
public sealed class RowLevelSecurityFixture : IDatabaseFixture
{
    /// <summary>Each new database copies the trigger. FORCE applies the policy to the table's owner too.</summary>
    private const string SetupSql = """
        CREATE ROLE billing LOGIN CREATEDB;
        CREATE FUNCTION protect_tables() RETURNS event_trigger LANGUAGE plpgsql AS $$
        DECLARE name text;
        BEGIN
            FOR name IN SELECT DISTINCT object_identity FROM pg_event_trigger_ddl_commands()
                WHERE object_type = 'table' AND object_identity <> 'public."OrdoBatches"'
            LOOP
                EXECUTE 'ALTER TABLE ' || name || ' ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY, '
                    || 'ADD owner text DEFAULT current_setting(''application_name'')';
                EXECUTE 'CREATE POLICY own_rows ON ' || name
                    || ' USING (owner = current_setting(''application_name''))';
            END LOOP;
        END $$;
        CREATE EVENT TRIGGER protect ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION protect_tables();
        """;

    private PostgresServer? _server;

    public async Task StartAsync()
    {
        if (_server is null)
        {
            _server = await PostgresServer.StartAsync();
            await using var template = new NpgsqlConnection(
                $"{_server.GetConnectionString("template1")};Pooling=false"
            );
            await template.OpenAsync();
            await using var setup = new NpgsqlCommand(SetupSql, template);
            await setup.ExecuteNonQueryAsync();
        }
    }

    public string GetConnectionString(string database) =>
        $"{_server!.GetConnectionString(database)};Username=billing;Application Name=acme";

    public DbContextOptionsBuilder UseProvider(DbContextOptionsBuilder options, string connectionString) =>
        options.UseNpgsql(connectionString);

    public ValueTask DisposeAsync() => _server?.DisposeAsync() ?? ValueTask.CompletedTask;
}
