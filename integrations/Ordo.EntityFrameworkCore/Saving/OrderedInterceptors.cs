using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace Ordo.EntityFrameworkCore;

/// <summary>Runs the <see cref="NumberingInterceptor"/> after all others, however the application adds them.</summary>
/// <remarks>
/// A later interceptor could add a document that is never numbered, or set the tenant after the sequence is chosen.
/// </remarks>
internal sealed class OrderedInterceptors(IServiceProvider services, IEnumerable<IInterceptorAggregator> aggregators)
    : IInterceptors
{
    // The list is built on first use, because EF Core creates this service before the options are available.
    private IReadOnlyList<IInterceptor> Interceptors =>
        field ??= [
            .. services.GetServices<IInterceptor>(),
            .. services.GetRequiredService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.Interceptors ?? [],
            services.GetRequiredService<NumberingInterceptor>(),
        ];

    public TInterceptor? Aggregate<TInterceptor>()
        where TInterceptor : class, IInterceptor
    {
        var aggregator = aggregators.First(candidate => candidate.InterceptorType == typeof(TInterceptor));
        return (TInterceptor?)aggregator.AggregateInterceptors(Interceptors);
    }
}
