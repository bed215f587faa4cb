using Microsoft.Extensions.Logging;

namespace Ordo.Server.Tests.Logging;

public sealed class ServerLoggingTests
{
    [Theory]
    [InlineData(LogLevel.Warning, "Ordo.Server.Runtime.MemberHost", LogLevel.Warning)]
    [InlineData(LogLevel.Warning, "Ordo.Security", LogLevel.Warning)]
    [InlineData(LogLevel.Information, "Ordo.Security", LogLevel.Information)]
    [InlineData(LogLevel.Information, "Microsoft.AspNetCore.Routing", LogLevel.Warning)]
    [InlineData(LogLevel.Debug, "Microsoft.AspNetCore.Routing", LogLevel.Debug)]
    public void Setting_determines_the_lowest_level_of_a_category(LogLevel setting, string category, LogLevel lowest)
    {
        using var factory = ServerLogging.CreateLoggerFactory(setting, "text", TimeProvider.System);

        Assert.Equal(lowest, Enum.GetValues<LogLevel>().First(factory.CreateLogger(category).IsEnabled));
    }
}
