using Microsoft.AspNetCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Ordo.AspNetCore;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the exception handler for failed calls to Ordo.</summary>
public static class OrdoExceptionHandlerServiceCollectionExtensions
{
    /// <summary>Turns unhandled Ordo exceptions, including inner ones, into problem responses (RFC 9457).</summary>
    /// <remarks>
    /// Also call <c>app.UseExceptionHandler()</c>. The status is 503 if the cluster is unavailable or full, and 504 if
    /// the outcome is unknown. A rejection gets a 4xx status if the data of the request can cause it, such as a date in
    /// a closed period. Other rejections, such as that of the application's token, get 500. The exception is logged,
    /// and its message is never sent to the caller. This method also calls <c>AddProblemDetails()</c>.
    /// </remarks>
    /// <param name="services">The application's services.</param>
    /// <returns>The same services, for chaining.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="services"/> is null.</exception>
    /// <example>
    /// <code>
    /// builder.Services.AddOrdoExceptionHandler();
    /// var app = builder.Build();
    /// app.UseExceptionHandler();
    /// </code>
    /// </example>
    public static IServiceCollection AddOrdoExceptionHandler(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IExceptionHandler, OrdoExceptionHandler>());
        return services.AddProblemDetails();
    }
}
