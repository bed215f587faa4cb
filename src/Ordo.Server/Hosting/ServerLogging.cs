using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Ordo.Server.Runtime;

namespace Ordo.Server;

/// <summary>Configures a standalone member to log single lines to stderr, which keeps stdout free for output.</summary>
internal static class ServerLogging
{
    /// <summary>
    /// Creates a logger factory. At the default level, <see cref="LogLevel.Warning"/>, it also logs the member's
    /// informational events, such as role changes.
    /// </summary>
    public static ILoggerFactory CreateLoggerFactory(LogLevel minLevel, TimeProvider clock) =>
        LoggerFactory.Create(logging =>
        {
            logging.SetMinimumLevel(minLevel);
            if (minLevel == LogLevel.Warning)
            {
                logging.AddFilter("Ordo.Server.Runtime.MemberHost", LogLevel.Information);
            }

            if (minLevel != LogLevel.None)
            {
                logging.AddFilter(AuditLog.Category, LogLevel.Information);
            }

            if (minLevel >= LogLevel.Warning)
            {
                // While this category is enabled at any level, each request gets an activity and a logging scope.
                logging.AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);
            }

            // The process reports a failed start in one line, so the host must not also log it with a stack trace.
            logging.AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);
            logging.AddConsole(console =>
            {
                console.FormatterName = LogLineFormatter.FormatterName;
                console.LogToStandardErrorThreshold = LogLevel.Trace;
            });
            logging.Services.AddSingleton<ConsoleFormatter>(new LogLineFormatter(clock));
        });
}
