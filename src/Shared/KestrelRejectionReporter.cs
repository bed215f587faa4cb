using System.Security.Authentication;
using Microsoft.Extensions.Logging;

namespace Ordo.Shared;

/// <summary>Reports why Kestrel itself has rejected a TLS handshake or a request, and passes on all logging.</summary>
/// <remarks>
/// Kestrel answers such a request without a body, or closes the connection. It gives the cause only to its loggers, at
/// the level Debug and without the client's address.
/// </remarks>
/// <param name="report">Receives each reason. It must limit how often it logs them.</param>
internal sealed class KestrelRejectionReporter(ILoggerFactory loggers, Action<string> report) : ILoggerFactory
{
    private const string Kestrel = "Microsoft.AspNetCore.Server.Kestrel";

    public ILogger CreateLogger(string categoryName) =>
        categoryName
            is $"{Kestrel}.BadRequests"
                or $"{Kestrel}.Http2"
                or $"{Kestrel}.Https.Internal.HttpsConnectionMiddleware"
            ? new ReportingLogger(loggers.CreateLogger(categoryName), report)
            : loggers.CreateLogger(categoryName);

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    public void Dispose()
    {
        // The inner factory has its own owner.
    }

    /// <summary>Returns null for an event that is no rejection, such as a client that leaves.</summary>
    private static string? FindReason(string? eventName, Exception? failure) =>
        (eventName, failure) switch
        {
            ("AuthenticationFailed", AuthenticationException) =>
                $"This port requires TLS, and the handshake has failed. {failure.GetBaseException().Message}",
            ("AuthenticationTimedOut", _) => "This port requires TLS, and the handshake has timed out.",
            ("ResponseMinimumDataRateNotSatisfied", _) => "The client has read its response too slowly.",

            ("ConnectionBadRequest" or "HPackDecodingError", not null) => Shorten(failure.Message),
            ("Http2ConnectionError" or "Http2StreamError", not null) => Shorten(failure.Message),

            // Kestrel also resets a stream on behalf of the application, which knows the cause itself.
            ("Http2StreamResetAbort", not null)
                when !failure.Message.Contains("application", StringComparison.Ordinal) => Shorten(failure.Message),
            _ => null,
        };

    /// <summary>Removes quoted text, which can be a token, and the prefix that all HTTP/2 errors share.</summary>
    private static string Shorten(string message) =>
        message.Split('\'')[0].Split("): ", count: 2)[^1].TrimEnd(':', ' ');

    private sealed class ReportingLogger(ILogger inner, Action<string> report) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Debug || inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (FindReason(eventId.Name, exception) is { } reason)
            {
                report(reason);
            }

            if (inner.IsEnabled(logLevel))
            {
                inner.Log(logLevel, eventId, state, exception, formatter);
            }
        }
    }
}
