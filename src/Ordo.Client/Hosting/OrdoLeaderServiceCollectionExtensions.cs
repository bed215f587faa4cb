using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Ordo.Client;
using Ordo.Client.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers work that runs in only one of an application's processes at a time.</summary>
public static class OrdoLeaderServiceCollectionExtensions
{
    /// <summary>Adds a background service that runs only while this process holds a lock.</summary>
    /// <remarks>
    /// <para>
    /// Also call <c>AddOrdoClient()</c> or <c>AddOrdoMember()</c>. Each time this process acquires the lock, it creates
    /// a new scope and a new service. The scope provides an <see cref="IHeldLock"/>, whose disposal has no effect.
    /// </para>
    /// <para>
    /// The service is canceled when the lock is lost or the host stops. The lock is released as soon as the service has
    /// stopped and its scope is disposed. After a loss or an outage, the process waits for the lock again.
    /// </para>
    /// <para>
    /// If the service returns, the process keeps the lock, so the service runs again only when the leadership changes.
    /// If it throws, the process logs the exception, releases the lock, and rejoins the queue within 5 seconds.
    /// </para>
    /// </remarks>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The name of the lock.</param>
    /// <param name="options">
    /// The settings of the lock, or null for the defaults. Up to <see cref="LockOptions.MaxHolders"/> processes run the
    /// service.
    /// </param>
    /// <param name="serviceKey">The key of the <see cref="IOrdoClient"/>, or null for the default client.</param>
    /// <typeparam name="TService">The service. If it is also a hosted service, the host fails to start.</typeparam>
    /// <returns>The same services, for chaining.</returns>
    /// <exception cref="ArgumentException">The name or an option is invalid.</exception>
    /// <exception cref="InvalidOperationException">Another registration uses the same lock.</exception>
    /// <example>
    /// <code>
    /// builder.Services.AddOrdoClient().AddOrdoLeaderService&lt;NightlyJob&gt;("nightly");
    /// </code>
    /// </example>
    public static IServiceCollection AddOrdoLeaderService<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TService
    >(this IServiceCollection services, string name, LockOptions? options = null, string? serviceKey = null)
        where TService : BackgroundService
    {
        ArgumentNullException.ThrowIfNull(services);

        // A private key ensures a new instance for each term, even if the application also registers the type.
        var instanceKey = new object();
        AddElection(
            services,
            serviceKey,
            typeof(TService),
            name,
            options ?? new LockOptions(),
            (provider, held, termEnding) =>
                ScopedHeldLock.RunInScopeAsync(provider, held, scope =>
                    LeaderServiceRunner.RunAsync(scope.GetRequiredKeyedService<TService>(instanceKey), termEnding)
                )
        );
        return services.AddKeyedScoped<TService>(instanceKey);
    }

    /// <summary>Adds a consumer that handles a topic's messages in order, in one process at a time.</summary>
    /// <remarks>
    /// <para>
    /// Also call <c>AddOrdoClient()</c> or <c>AddOrdoMember()</c>. The active process holds the lock
    /// <c>{topic}:consumer:{name}</c>, and acknowledges handled messages in batches, with fenced writes. Delivery is at
    /// least once. A crash can repeat up to 100 messages, but a clean shutdown does not repeat a finished one.
    /// </para>
    /// <para>
    /// A failing message is retried until it succeeds or goes to <see cref="TopicConsumerOptions.DeadLetterTopic"/>. If
    /// unread messages were trimmed, the consumer is blocked until you move it. In both cases, the health check
    /// <c>ordo-consumers</c> reports a degraded status. The consumer waits for a missing topic.
    /// </para>
    /// <para>
    /// The user needs read permission on the topic, and write permission on <c>{topic}/{name}</c> and on the
    /// dead-letter topic.
    /// </para>
    /// </remarks>
    /// <param name="services">The application's services.</param>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="name">
    /// The name of the consumer, without ':'. Together with the topic's name, it can have up to 190 characters.
    /// </param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="serviceKey">The key of the <see cref="IOrdoClient"/>, or null for the default client.</param>
    /// <typeparam name="THandler">The handler. It is added as a scoped service, unless it is registered.</typeparam>
    /// <returns>The same services, for chaining.</returns>
    /// <exception cref="ArgumentException">A name or an option is invalid.</exception>
    /// <exception cref="InvalidOperationException">Another registration uses the same lock.</exception>
    /// <example>
    /// <code>
    /// builder.Services.AddOrdoClient().AddOrdoConsumer&lt;BillingHandler&gt;("orders", "billing");
    /// </code>
    /// </example>
    public static IServiceCollection AddOrdoConsumer<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler
    >(
        this IServiceCollection services,
        string topic,
        string name,
        TopicConsumerOptions? options = null,
        string? serviceKey = null
    )
        where THandler : class, ITopicMessageHandler
    {
        ArgumentNullException.ThrowIfNull(services);
        options ??= new TopicConsumerOptions();
        TopicConsumerRegistration.CheckArguments(topic, name, options);
        var consumer = new TopicConsumerRegistration(topic, name, typeof(THandler), options, serviceKey);
        AddElection(
            services,
            serviceKey,
            typeof(TopicConsumer),
            consumer.LockName,
            options.Lock,
            (provider, held, termEnding) => new TopicConsumer(consumer, provider, held, termEnding).RunAsync()
        );
        AddConsumerHealthCheck(services);
        services.TryAddScoped<THandler>();
        return services;
    }

    private static void AddElection(
        IServiceCollection services,
        string? serviceKey,
        Type serviceType,
        string lockName,
        LockOptions options,
        LeaderWork work
    )
    {
        ClientLimits.CheckName(lockName, "lock");
        ClientLimits.CheckLockOptions(options);
        if (ServiceRegistrations.GetInstances<Election>(services, serviceKey).Contains(new Election(lockName)))
        {
            throw new InvalidOperationException(
                $"Another leader service or consumer already uses the lock '{lockName}', so only one of them would "
                    + "run. Give each its own name."
            );
        }

        if (options.Value.Length == 0)
        {
            options = options with { Value = $"{Environment.MachineName}:{Environment.ProcessId}" };
        }

        services.AddKeyedSingleton(serviceKey, new Election(lockName));
        ScopedHeldLock.Register(services);

        // AddHostedService would ignore every election after the first, because they all have the same type.
        services.AddSingleton<IHostedService>(provider =>
        {
            var client = ServiceRegistrations.GetClient(provider, serviceKey);
            return new LeaderElection(
                client.GetLock(lockName, options),
                work,
                serviceType,
                provider,
                ClientClock.Of(client),
                provider.GetRequiredService<ILogger<LeaderElection>>()
            );
        });
    }

    private static void AddConsumerHealthCheck(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(TopicConsumerHealthCheck)))
        {
            return;
        }

        // The status is only degraded, because restarting the process would not unblock a consumer.
        services.AddSingleton(_ => new TopicConsumerHealthCheck());
        services
            .AddHealthChecks()
            .AddCheck<TopicConsumerHealthCheck>(TopicConsumerHealthCheck.Name, HealthStatus.Degraded);
    }

    private sealed record Election(string LockName);
}
