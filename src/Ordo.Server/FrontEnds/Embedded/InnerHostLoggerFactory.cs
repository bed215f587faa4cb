using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ordo.Server.Embedded;

/// <summary>
/// Gives the member's web host the application's loggers, except for that of the host itself. That logger would report
/// a taken port as a failure of the application's web server, before the member can explain it.
/// </summary>
internal sealed class InnerHostLoggerFactory(ILoggerFactory application) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) =>
        categoryName.StartsWith("Microsoft.Extensions.Hosting.", StringComparison.Ordinal)
            ? NullLogger.Instance
            : application.CreateLogger(categoryName);

    public void AddProvider(ILoggerProvider provider) => application.AddProvider(provider);

    public void Dispose()
    {
        // The application owns its factory.
    }
}
