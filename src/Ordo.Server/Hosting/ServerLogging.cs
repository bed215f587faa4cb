using System.Text.Encodings.Web;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace Ordo.Server;

/// <summary>Configures a standalone member to log single lines to stderr, which keeps stdout free for output.</summary>
internal static class ServerLogging
{
    public static ILoggerFactory CreateLoggerFactory(LogLevel minLevel, string format, TimeProvider clock) =>
        LoggerFactory.Create(logging =>
        {
            logging.SetMinimumLevel(minLevel);
            if (minLevel == LogLevel.Information)
            {
                // At this level, ASP.NET Core and gRPC would log several lines for every request.
                logging.SetMinimumLevel(LogLevel.Warning);
                logging.AddFilter("Ordo.", LogLevel.Information);
            }

            if (minLevel >= LogLevel.Information)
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
            if (format == "json")
            {
                logging.AddJsonConsole(json =>
                {
                    json.UseUtcTimestamp = true;
                    json.TimestampFormat = "O";

                    // This encoder escapes everything but ASCII, so no invisible character reaches a terminal.
                    json.JsonWriterOptions = json.JsonWriterOptions with { Encoder = JavaScriptEncoder.Default };
                });
            }
        });
}
