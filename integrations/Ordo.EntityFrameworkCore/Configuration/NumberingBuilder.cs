using Microsoft.EntityFrameworkCore;

namespace Ordo.EntityFrameworkCore;

/// <summary>Configures how the documents of one context type are numbered.</summary>
/// <typeparam name="TContext">The type of the context.</typeparam>
public sealed class NumberingBuilder<TContext>
    where TContext : DbContext
{
    internal NumberingBuilder() { }

    /// <summary>Gets or sets how long a commit waits for its numbers, from 0 to 10 minutes.</summary>
    /// <remarks>The default is 3 seconds. After that time, the commit returns, and numbering continues.</remarks>
    /// <exception cref="ArgumentOutOfRangeException">The value is outside its limits.</exception>
    public TimeSpan MaxWait
    {
        get => Settings.MaxWait;
        set
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, TimeSpan.Zero, nameof(MaxWait));
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, TimeSpan.FromMinutes(10), nameof(MaxWait));
            Settings.MaxWait = value;
        }
    }

    /// <summary>Gets or sets how often each database is searched for pending documents, from 10 ms to 1 hour.</summary>
    /// <remarks>The default is 5 seconds. A search is one indexed query for each table of documents.</remarks>
    /// <exception cref="ArgumentOutOfRangeException">The value is outside its limits.</exception>
    public TimeSpan PollInterval
    {
        get => Settings.PollInterval;
        set
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, TimeSpan.FromMilliseconds(10), nameof(PollInterval));
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, TimeSpan.FromHours(1), nameof(PollInterval));
            Settings.PollInterval = value;
        }
    }

    internal NumberingSettings Settings { get; } = new(typeof(TContext));

    /// <summary>Configures the entities of one class and its subclasses.</summary>
    /// <typeparam name="TEntity">A class with <c>HasOrdoNumber</c>, or a subclass or base class of one.</typeparam>
    /// <returns>The builder for that class.</returns>
    /// <exception cref="InvalidOperationException">The type is an interface.</exception>
    public DocumentBuilder<TContext, TEntity> For<TEntity>()
        where TEntity : class
    {
        if (typeof(TEntity).IsInterface)
        {
            throw new InvalidOperationException($"{typeof(TEntity).Name} is an interface. Call For() with a class.");
        }

        Settings.Rules.TryAdd(typeof(TEntity), new DocumentRule());
        return new DocumentBuilder<TContext, TEntity>(Settings.Rules[typeof(TEntity)]);
    }

    /// <summary>Explains how to reach tenants that have their own database, schema or row-level security.</summary>
    /// <remarks>Tenants that only a query filter separates do not need this call.</remarks>
    /// <param name="listTenants">Returns all tenants. It runs in a new service scope in every poll interval.</param>
    /// <param name="getTenant">Returns the tenant of a context that saves documents.</param>
    /// <param name="setTenant">
    /// Sets the tenant of a new service scope. The package then gets the context from that scope.
    /// </param>
    public void UseTenants(
        Func<IServiceProvider, IAsyncEnumerable<string>> listTenants,
        Func<TContext, string> getTenant,
        Action<IServiceProvider, string> setTenant
    )
    {
        ArgumentNullException.ThrowIfNull(listTenants);
        ArgumentNullException.ThrowIfNull(getTenant);
        ArgumentNullException.ThrowIfNull(setTenant);
        Settings.ListTenants = listTenants;
        Settings.GetTenant = context =>
            getTenant((TContext)context)
            ?? throw new InvalidOperationException("The context has no tenant. Set it before you save a document.");
        Settings.SetTenant = setTenant;
    }
}
