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

    /// <summary>
    /// Gets or sets whether callbacks may get a context without a tenant, although filters use its state.
    /// </summary>
    /// <remarks>
    /// By default, the application fails to start if it has <c>Chain</c> or <c>OnNumbered</c>, has no
    /// <c>UseTenants</c>, and a query filter reads the context. That filter could hide an invoice's lines from its
    /// hash. Set this property only if your callbacks do not depend on such filters.
    /// </remarks>
    public bool AllowCallbacksWithoutTenant
    {
        get => Settings.AllowsCallbacksWithoutTenant;
        set => Settings.AllowsCallbacksWithoutTenant = value;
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

    /// <summary>Runs a function after each commit that has stored numbers, for example to flush an outbox.</summary>
    /// <remarks>
    /// The function does not run if the process ends right after the commit. If it fails, the error is logged, and it
    /// is not repeated. Use it only to speed up work that <c>OnNumbered</c> has already made durable.
    /// </remarks>
    /// <param name="callback">
    /// Receives the services that the batch's callbacks have received, and a token that is canceled after 30 seconds.
    /// </param>
    public void OnCommitted(Func<IServiceProvider, CancellationToken, Task> callback)
    {
        ArgumentNullException.ThrowIfNull(callback);
        Settings.OnCommitted = callback;
    }

    /// <summary>Configures tenants that share their tables, so that only query filters separate them.</summary>
    /// <remarks>
    /// Each class of documents also needs <c>WithTenant</c>. One context without a tenant, which ignores the filters,
    /// searches the pending documents of all tenants. Your services must be able to create such a context.
    /// </remarks>
    /// <param name="getTenant">Returns the tenant of a context. It confirms that the next function has worked.</param>
    /// <param name="setTenant">
    /// Sets the tenant of a new service scope, in a scoped service or in an <see cref="AsyncLocal{T}"/>. The package
    /// then gets the context from that scope.
    /// </param>
    public void UseTenants(Func<TContext, string?> getTenant, Action<IServiceProvider, string> setTenant)
    {
        ArgumentNullException.ThrowIfNull(getTenant);
        ArgumentNullException.ThrowIfNull(setTenant);
        Settings.GetTenant = context => getTenant((TContext)context);
        Settings.SetTenant = setTenant;
    }

    /// <summary>Configures tenants that have their own database, schema or row-level security.</summary>
    /// <remarks>No context can see the documents of all such tenants, so the package visits them one by one.</remarks>
    /// <param name="listTenants">Returns all tenants. It runs in a new service scope in every poll interval.</param>
    /// <param name="getTenant">Returns the tenant of a context, as an ID with up to 200 characters.</param>
    /// <param name="setTenant">
    /// Sets the tenant of a new service scope, in a scoped service or in an <see cref="AsyncLocal{T}"/>. The package
    /// then gets the context from that scope.
    /// </param>
    public void UseTenants(
        Func<IServiceProvider, IAsyncEnumerable<string>> listTenants,
        Func<TContext, string?> getTenant,
        Action<IServiceProvider, string> setTenant
    )
    {
        ArgumentNullException.ThrowIfNull(listTenants);
        UseTenants(getTenant, setTenant);
        Settings.ListTenants = listTenants;
    }
}
