using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace Ordo.EntityFrameworkCore;

/// <summary>Makes the numbering the last interceptor before a save, and the first one after it.</summary>
/// <remarks>
/// Before a save, the application's interceptors may add documents or set their tenant. After it, they may use the
/// numbers or start another save.
/// </remarks>
internal sealed class OrderedInterceptors(IServiceProvider services, IEnumerable<IInterceptorAggregator> aggregators)
    : IInterceptors
{
    // The list is built on first use, because EF Core creates this service before the options are available.
    private IReadOnlyList<IInterceptor> Interceptors =>
        field ??= [
            new NumberingInterceptor.AfterSave(services.GetRequiredService<NumberingInterceptor>()),
            services.GetRequiredService<TransactionGuard>(),
            .. services.GetServices<IInterceptor>(),
            .. services.GetRequiredService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.Interceptors
                ?? [],
            services.GetRequiredService<NumberingInterceptor>(),
        ];

    public TInterceptor? Aggregate<TInterceptor>()
        where TInterceptor : class, IInterceptor
    {
        var aggregator = aggregators.First(candidate => candidate.InterceptorType == typeof(TInterceptor));
        return (TInterceptor?)aggregator.AggregateInterceptors(Interceptors);
    }
}
