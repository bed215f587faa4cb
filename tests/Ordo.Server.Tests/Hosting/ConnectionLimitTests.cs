using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Ordo.Server.Tests.Hosting;

public sealed class ConnectionLimitTests
{
    [Fact]
    public void Refused_connections_are_all_counted_and_told_once_a_minute()
    {
        var (clock, log) = (new FakeTimeProvider(), new Lines());
        var limit = new ConnectionLimit("API", () => 2, "Close some.", log, clock);
        limit.Refuse();
        limit.Refuse();
        clock.Advance(TimeSpan.FromSeconds(59.999));
        limit.Refuse();
        Assert.Equal(
            ["Warning: The API port has its 2 connections; 1 more were closed since the start. Close some."],
            log.Told
        );
        clock.Advance(TimeSpan.FromMilliseconds(1));
        limit.Refuse();
        limit.Refuse();
        Assert.Equal(
            "Warning: The API port has its 2 connections; 4 more were closed since the start. Close some.",
            log.Told[^1]
        );
        Assert.Equal((2, 5L), (log.Told.Count, limit.Refused));
    }

    [Theory]
    [InlineData(1024, 1)]
    [InlineData(1024, 3)]
    [InlineData(4096, 9)]
    public void All_ports_of_a_process_together_leave_files_to_its_log_its_peers_and_the_runtime(int most, int members)
    {
        var files = new OpenFiles(most);
        var connections = members * (files.ApiConnections(members) + files.PeerConnections(members));
        Assert.InRange(connections, (most - 400) * 9 / 10, most - 400);
    }

    [Fact]
    public void A_member_does_not_start_where_it_would_soon_find_no_file_left()
    {
        new OpenFiles(500).ExpectEnough();
        Assert.StartsWith(
            "This process may have only 256 files open",
            Assert.Throws<ServerStartException>(new OpenFiles(256).ExpectEnough).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_process_knows_how_many_files_it_may_open() =>
        Assert.InRange(OpenFiles.OfProcess.Limit, 256, int.MaxValue - 1);

    private sealed class Lines : ILogger<ConnectionLimit>
    {
        public List<string> Told { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Told.Add($"{logLevel}: {formatter(state, exception)}");
    }
}
