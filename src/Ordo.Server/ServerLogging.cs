using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace Ordo.Server;

/// <summary>
/// How a member's process logs: plain single lines on stderr, so that stdout stays the program's own.
/// </summary>
internal static class ServerLogging
{
    /// <summary>
    /// Loggers for one or more members; changes of role are logged from <see cref="LogLevel.Warning"/> on.
    /// </summary>
    public static ILoggerFactory CreateLoggerFactory(LogLevel minLevel) =>
        LoggerFactory.Create(logging =>
        {
            logging.SetMinimumLevel(minLevel);
            if (minLevel == LogLevel.Warning)
            {
                logging.AddFilter("Ordo.Server.Runtime.MemberHost", LogLevel.Information);
            }

            // A start that fails is one line of the process itself.
            logging.AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);
            logging.AddConsole(console =>
            {
                console.FormatterName = LogLineFormatter.FormatterName;
                console.LogToStandardErrorThreshold = LogLevel.Trace;
            });
            logging.Services.AddSingleton<ConsoleFormatter>(new LogLineFormatter(TimeProvider.System));
        });
}
