using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Ordo.Client;
using Ordo.EntityFrameworkCore;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the numbering of documents.</summary>
public static class OrdoNumberingServiceCollectionExtensions
{
    /// <summary>Chooses the sequences of a context's documents, and finishes pending ones in the background.</summary>
    /// <remarks>
    /// The services must include an <see cref="IOrdoClient"/>. This method also adds a health check, which
    /// is named <c>ordo-numbering-Billing</c> for a context named <c>Billing</c>. It is degraded if a document is
    /// rejected, has failed, is not found after its commit, or has been pending for a minute.
    /// The meter <c>Ordo.EntityFrameworkCore</c> has the same data.
    /// </remarks>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Configures the documents.</param>
    /// <param name="serviceKey">The key of the client to use, or null for the client without a key.</param>
    /// <typeparam name="TContext">
    /// A context whose options have <c>UseOrdo()</c>. The package creates instances outside any HTTP request.
    /// </typeparam>
    /// <returns>The same services, for chaining.</returns>
    /// <exception cref="InvalidOperationException">This method was already called for the context.</exception>
    /// <example>
    /// <code>
    /// builder.Services.AddOrdoNumbering&lt;Billing&gt;(numbering => numbering.For&lt;Invoice&gt;()
    ///     .UseSequence("invoices")
    ///     .CreateWith(new SequenceOptions { Format = "INV-{yyyy}-{id:00000}", Period = NumberPeriod.Year }));
    /// </code>
    /// </example>
    public static IServiceCollection AddOrdoNumbering<TContext>(
        this IServiceCollection services,
        Action<NumberingBuilder<TContext>> configure,
        string? serviceKey = null
    )
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configure);
        var key = typeof(TContext);
        if (services.Any(service => service.ServiceType == typeof(Numberer) && key.Equals(service.ServiceKey)))
        {
            throw new InvalidOperationException(
                $"AddOrdoNumbering<{key.Name}>() was called twice. Configure all its documents in one call."
            );
        }

        var builder = new NumberingBuilder<TContext>();
        configure(builder);

        services.AddLogging().AddMetrics().TryAddSingleton(TimeProvider.System);
        services.AddKeyedSingleton(key, (provider, _) =>
            ActivatorUtilities.CreateInstance<Numberer>(
                provider,
                builder.Settings,
                provider.GetRequiredKeyedService<IOrdoClient>(serviceKey)
            )
        );
        services.AddKeyedSingleton(key, (provider, _) =>
            ActivatorUtilities.CreateInstance<BacklogMonitor>(provider, GetNumberer(provider))
        );
        services.AddSingleton<IHostedService>(provider =>
            ActivatorUtilities.CreateInstance<RecoveryService>(provider, GetNumberer(provider), GetMonitor(provider))
        );

        // An unhealthy status would take the application out of service, although it can still save documents.
        var check = new HealthCheckRegistration(
            $"ordo-numbering-{key.Name}",
            GetMonitor,
            HealthStatus.Degraded,
            tags: null
        );
        services.AddHealthChecks().Add(check);
        return services;

        Numberer GetNumberer(IServiceProvider provider) => provider.GetRequiredKeyedService<Numberer>(key);

        BacklogMonitor GetMonitor(IServiceProvider provider) => provider.GetRequiredKeyedService<BacklogMonitor>(key);
    }
}
