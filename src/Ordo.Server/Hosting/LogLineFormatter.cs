using System.Globalization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using Ordo.Primitives;

namespace Ordo.Server;

/// <summary>Formats each log entry as one line with the UTC time, the level and the message.</summary>
internal sealed class LogLineFormatter(TimeProvider clock) : ConsoleFormatter(FormatterName)
{
    public const string FormatterName = "ordo";

    public override void Write<TState>(
        in LogEntry<TState> logEntry,
        IExternalScopeProvider? scopeProvider,
        TextWriter textWriter
    )
    {
        var text = logEntry.Formatter(logEntry.State, logEntry.Exception);
        if (!logEntry.Category.StartsWith("Ordo.", StringComparison.Ordinal))
        {
            // The category and event ID let an operator look up a message of the framework.
            text = $"{logEntry.Category}[{logEntry.EventId.Id}] {text}";
        }

        var exceptionText = logEntry.Exception is null ? "" : $" {logEntry.Exception}";
        textWriter.Write(clock.GetUtcNow().ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z' ", CultureInfo.InvariantCulture));
        textWriter.Write(GetLevelLabel(logEntry.LogLevel));
        textWriter.Write(": ");
        textWriter.WriteLine(LineSanitizer.Sanitize(text + exceptionText));
    }

    private static string GetLevelLabel(LogLevel level) =>
        level switch
        {
            LogLevel.Trace => "trce",
            LogLevel.Debug => "dbug",
            LogLevel.Information => "info",
            LogLevel.Warning => "warn",
            LogLevel.Error => "fail",
            _ => "crit",
        };
}
