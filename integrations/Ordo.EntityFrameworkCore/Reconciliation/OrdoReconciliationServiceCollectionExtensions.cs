using Microsoft.EntityFrameworkCore;
using Ordo.EntityFrameworkCore;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Runs reconciliation in the background.</summary>
public static class OrdoReconciliationServiceCollectionExtensions
{
    /// <summary>Adds a service that logs a warning for each number on which Ordo and the database disagree.</summary>
    /// <remarks>
    /// The service calls <see cref="OrdoDbContextExtensions.ReconcileNumbersAsync"/> at startup and then periodically,
    /// in every process that registers it. It logs a failed run and repeats it within a minute.
    /// </remarks>
    /// <param name="services">The application's services.</param>
    /// <param name="options">The settings, or null to report only, with a grace period of one hour.</param>
    /// <param name="interval">The pause between runs, above zero and at most 30 days. Null means one hour.</param>
    /// <typeparam name="TContext">A context that is registered with <c>AddDbContext</c>.</typeparam>
    /// <returns>The same services, for chaining.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The interval is outside its limits.</exception>
    /// <exception cref="InvalidOperationException">The context already has a reconciliation service.</exception>
    public static IServiceCollection AddOrdoReconciliation<TContext>(
        this IServiceCollection services,
        ReconciliationOptions? options = null,
        TimeSpan? interval = null
    )
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(services);
        var pause = interval ?? TimeSpan.FromHours(1);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(pause, TimeSpan.Zero, nameof(interval));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(pause, TimeSpan.FromDays(30), nameof(interval));
        if (services.Any(service => service.ServiceType == typeof(ReconciliationService<TContext>.Settings)))
        {
            throw new InvalidOperationException(
                $"AddOrdoReconciliation<{typeof(TContext).Name}>() was called twice. Remove one of the calls."
            );
        }

        services.AddSingleton(new ReconciliationService<TContext>.Settings(options, pause));
        return services.AddHostedService<ReconciliationService<TContext>>();
    }
}
