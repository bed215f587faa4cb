using Microsoft.Extensions.Hosting;

namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>One instance of an application. Its hosted services run only when a test starts them.</summary>
public sealed class TestApplication<TContext>(IServiceCollection services) : IAsyncDisposable
    where TContext : DbContext
{
    private IHostedService[]? _hostedServices;

    public ServiceProvider Services { get; } = services.BuildServiceProvider(validateScopes: true);

    public TContext CreateContext() => Services.GetRequiredService<IDbContextFactory<TContext>>().CreateDbContext();

    /// <summary>Adds an entity in a new context, and saves it.</summary>
    public async Task<T> SaveAsync<T>(T entity)
        where T : class
    {
        await using var context = CreateContext();
        context.Add(entity);
        await context.SaveChangesAsync();
        return entity;
    }

    public async Task StartAsync()
    {
        if (_hostedServices is null)
        {
            _hostedServices = [.. Services.GetServices<IHostedService>()];
            await Task.WhenAll(_hostedServices.Select(service => service.StartAsync(CancellationToken.None)));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll((_hostedServices ?? []).Select(service => service.StopAsync(CancellationToken.None)));
        await Services.DisposeAsync();
    }
}
