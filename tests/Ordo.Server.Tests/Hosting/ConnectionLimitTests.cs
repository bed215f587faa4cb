using Microsoft.Extensions.Logging;

namespace Ordo.Server.Tests.Hosting;

public sealed class ConnectionLimitTests
{
    [Fact]
    public void Rejected_connections_are_all_counted_and_logged_once_a_minute()
    {
        var (clock, log) = (new TestClock(), new FakeLogger());
        var limiter = new ConnectionLimiter("API", () => 2, "Close some.", log, clock);
        limiter.RecordRejection();
        limiter.RecordRejection();
        clock.Advance(TimeSpan.FromSeconds(59.999));
        limiter.RecordRejection();
        Assert.Equal(
            [
                "Warning: Rejected a connection. The API port is at its limit of 2 connections "
                    + "(1 rejected since startup). Close some.",
            ],
            log.Messages
        );
        clock.Advance(TimeSpan.FromMilliseconds(1));
        limiter.RecordRejection();
        limiter.RecordRejection();
        Assert.Equal(
            "Warning: Rejected a connection. The API port is at its limit of 2 connections "
                + "(4 rejected since startup). Close some.",
            log.Messages[^1]
        );
        Assert.Equal((2, 5L), (log.Messages.Count, limiter.RejectedCount));
    }

    [Theory]
    [InlineData(1024, 1)]
    [InlineData(1024, 3)]
    [InlineData(4096, 9)]
    public void Connection_limits_leave_400_file_descriptors_in_reserve(int descriptorLimit, int memberCount)
    {
        var budget = new FileDescriptorBudget(descriptorLimit);
        var connections =
            memberCount * (budget.GetMaxApiConnections(memberCount) + budget.GetMaxPeerConnections(memberCount));
        Assert.InRange(connections, (descriptorLimit - 400) * 9 / 10, descriptorLimit - 400);
    }

    [Fact]
    public void Startup_fails_when_the_file_descriptor_limit_is_too_low()
    {
        new FileDescriptorBudget(500).EnsureSufficient();
        Assert.StartsWith(
            "The open file limit is only 256",
            Assert.Throws<ServerStartException>(new FileDescriptorBudget(256).EnsureSufficient).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Reads_the_file_descriptor_limit_of_the_process() =>
        Assert.InRange(FileDescriptorBudget.Current.OpenFileLimit, 256, int.MaxValue - 1);

    private sealed class FakeLogger : ILogger<ConnectionLimiter>
    {
        public List<string> Messages { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Messages.Add($"{logLevel}: {formatter(state, exception)}");
    }
}
