using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Ordo.Client;
using Ordo.Client.Declarations;
using Ordo.Client.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers Ordo clients, replicas and health checks for dependency injection.</summary>
public static class OrdoClientServiceCollectionExtensions
{
    /// <summary>
    /// Adds a singleton <see cref="IOrdoClient"/> that reads its options from the configuration section <c>Ordo</c>
    /// and from <c>ConnectionStrings:ordo</c>.
    /// </summary>
    /// <remarks>
    /// The connection string has the form <c>URL,URL</c> or <c>Endpoints=URL,URL;Token=TOKEN</c>. If an option is
    /// invalid or is set in both places, the host fails to start with a message that names the option.
    /// </remarks>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">A callback that overrides the configured options, or null.</param>
    /// <returns>The same services, for chaining.</returns>
    /// <exception cref="InvalidOperationException"><c>AddOrdoMember()</c> has also been called.</exception>
    /// <example>
    /// <code>
    /// builder.Services.AddOrdoClient(options => options.Endpoints = ["ordo-1:7410", "ordo-2:7410"]);
    /// builder.Services.AddHealthChecks().AddOrdo();
    /// </code>
    /// </example>
    public static IServiceCollection AddOrdoClient(
        this IServiceCollection services,
        Action<OrdoClientOptions>? configure = null
    )
    {
        AddOptions(services, serviceKey: null, configure);
        services.TryAddSingleton<IOrdoClient>(provider => CreateClient(provider, serviceKey: null));
        return services;
    }

    /// <summary>
    /// Adds a keyed <see cref="IOrdoClient"/>, for an application that uses several clusters.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="serviceKey">
    /// The service key. The client reads its options from the configuration section <c>Ordo:{serviceKey}</c> and from
    /// <c>ConnectionStrings:{serviceKey}</c>.
    /// </param>
    /// <param name="configure">A callback that overrides the configured options, or null.</param>
    /// <returns>The same services, for chaining.</returns>
    /// <exception cref="ArgumentException">The service key is null or empty.</exception>
    public static IServiceCollection AddKeyedOrdoClient(
        this IServiceCollection services,
        string serviceKey,
        Action<OrdoClientOptions>? configure = null
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(serviceKey);
        AddOptions(services, serviceKey, configure);
        services.TryAddKeyedSingleton<IOrdoClient>(serviceKey, (provider, _) => CreateClient(provider, serviceKey));
        return services;
    }

    /// <summary>
    /// Adds an <see cref="IReplica{TState}"/>, which replicates an application's state across processes.
    /// </summary>
    /// <remarks>
    /// Also call <c>AddOrdoClient()</c> or <c>AddOrdoMember()</c>. At startup, the host waits up to
    /// <see cref="ReplicaOptions.StartTimeout"/> for the replica to catch up with its topic. Startup fails if the state
    /// cannot be serialized, or if the cluster rejects the replica within that time. This method also registers the
    /// health check <c>ordo-replica-{topic}</c>, or <c>ordo-replica-{serviceKey}-{topic}</c>. The check fails until the
    /// replica has caught up, and whenever the replica cannot apply a command.
    /// </remarks>
    /// <param name="services">The application's services.</param>
    /// <param name="topic">The topic that stores the commands. Do not use it for anything else.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="serviceKey">The key of both the client and the replica, or null for the default client.</param>
    /// <typeparam name="TState">
    /// The state, which implements <see cref="IReplicatedState{TCommand, TResult}"/>.
    /// </typeparam>
    /// <returns>The same services, for chaining.</returns>
    /// <example>
    /// <code>
    /// builder.Services.AddOrdoClient().AddOrdoReplica&lt;Counter&gt;("counter");
    /// </code>
    /// </example>
    /// <exception cref="InvalidOperationException">The state is already registered with another topic.</exception>
    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    public static IServiceCollection AddOrdoReplica<TState>(
        this IServiceCollection services,
        string topic,
        ReplicaOptions? options = null,
        string? serviceKey = null
    )
        where TState : class, new() =>
        AddReplicaCore<TState>(
            services,
            topic,
            ReplicaFactory.WithReflection<TState>(serializer: null),
            options,
            serviceKey
        );

    /// <summary>Adds an <see cref="IReplica{TState}"/> that saves its checkpoints with your own serializer.</summary>
    /// <inheritdoc cref="AddOrdoReplica{TState}(IServiceCollection, string, ReplicaOptions?, string?)"
    ///     path="/remarks"/>
    /// <param name="services">The application's services.</param>
    /// <param name="topic">The topic of the state, which nothing else should use.</param>
    /// <param name="serializer">Converts the state to and from the bytes of a checkpoint.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="serviceKey">The key of both the client and the replica, or null for the default client.</param>
    /// <typeparam name="TState">
    /// The state, which implements <see cref="IReplicatedState{TCommand, TResult}"/>.
    /// </typeparam>
    /// <returns>The same services, for chaining.</returns>
    /// <exception cref="InvalidOperationException">The state is already registered with another topic.</exception>
    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    public static IServiceCollection AddOrdoReplica<TState>(
        this IServiceCollection services,
        string topic,
        IReplicaSerializer<TState> serializer,
        ReplicaOptions? options = null,
        string? serviceKey = null
    )
        where TState : class, new()
    {
        ArgumentNullException.ThrowIfNull(serializer);
        return AddReplicaCore(services, topic, ReplicaFactory.WithReflection(serializer), options, serviceKey);
    }

    /// <summary>
    /// Adds an <see cref="IReplica{TState}"/> that is safe for trimming and native AOT. All replicas of the topic must
    /// use this form, because it stores results in another format.
    /// </summary>
    /// <inheritdoc cref="AddOrdoReplica{TState}(IServiceCollection, string, ReplicaOptions?, string?)"
    ///     path="/remarks"/>
    /// <typeparam name="TState">The type of the replicated state.</typeparam>
    /// <typeparam name="TCommand">The type of its commands.</typeparam>
    /// <typeparam name="TResult">The type of the result of a command.</typeparam>
    /// <param name="services">The application's services.</param>
    /// <param name="topic">The topic of the state. Ordo creates the topic if it does not exist.</param>
    /// <param name="serializer">
    /// Saves the whole state. The replica checks only that a restored copy produces the same bytes, so it cannot notice
    /// a field that is never saved. Sort collections whose order can change in a restore.
    /// </param>
    /// <param name="commandType">Serializes commands, in place of <see cref="ReplicaOptions.JsonOptions"/>.</param>
    /// <param name="resultType">Serializes the results of commands that have an idempotency key.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <param name="serviceKey">The key of both the client and the replica, or null for the default client.</param>
    /// <returns>The same services, for chaining.</returns>
    /// <exception cref="InvalidOperationException">The state is already registered with another topic.</exception>
    /// <exception cref="ArgumentException">The JSON settings omit fields or allow unmapped members.</exception>
    public static IServiceCollection AddOrdoReplica<TState, TCommand, TResult>(
        this IServiceCollection services,
        string topic,
        IReplicaSerializer<TState> serializer,
        JsonTypeInfo<TCommand> commandType,
        JsonTypeInfo<TResult> resultType,
        ReplicaOptions? options = null,
        string? serviceKey = null
    )
        where TState : class, IReplicatedState<TCommand, TResult>, new() =>
        AddReplicaCore(
            services,
            topic,
            ReplicaFactory.WithoutReflection(serializer, commandType, resultType),
            options,
            serviceKey
        );

    /// <summary>
    /// Adds a health check for the client. The check passes if a member reports a leader or a healthy etcd backend. In
    /// addition, all replicas that use the client must be healthy.
    /// </summary>
    /// <param name="builder">The application's health checks.</param>
    /// <param name="name">The name of the health check.</param>
    /// <param name="serviceKey">The key of the <see cref="IOrdoClient"/>, or null for the default client.</param>
    /// <param name="failureStatus">The status to report on failure, or null for unhealthy.</param>
    /// <param name="tags">Tags for filtering health checks, or null.</param>
    /// <returns>The same builder, for chaining.</returns>
    public static IHealthChecksBuilder AddOrdo(
        this IHealthChecksBuilder builder,
        string name = "ordo",
        string? serviceKey = null,
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(
            new HealthCheckRegistration(
                name,
                provider => new OrdoHealthCheck(ServiceRegistrations.GetClient(provider, serviceKey)),
                failureStatus,
                tags
            )
        );
    }

    private static IServiceCollection AddReplicaCore<TState>(
        IServiceCollection services,
        string topic,
        Func<ITopic, ReplicaOptions, Replica<TState>> createReplica,
        ReplicaOptions? options,
        string? serviceKey
    )
        where TState : class, new()
    {
        ArgumentNullException.ThrowIfNull(services);
        var earlier = ServiceRegistrations
            .GetInstances<ReplicaRegistration>(services, serviceKey)
            .Find(other => other.StateType == typeof(TState));
        if (earlier is null)
        {
            // AddHostedService would ignore the replica of the same state for another client.
            services.AddSingleton<IHostedService>(GetService);
        }
        else if (earlier.Topic != topic)
        {
            throw new InvalidOperationException(
                $"The replica of {typeof(TState).Name} is registered for both '{earlier.Topic}' and '{topic}', but "
                    + "only one of them can be injected. Give each topic its own state class."
            );
        }

        services.AddKeyedSingleton(serviceKey, new ReplicaRegistration(typeof(TState), topic));
        services.AddKeyedSingleton(serviceKey, (provider, _) =>
        {
            var logger = provider.GetRequiredService<ILoggerFactory>().CreateLogger($"Ordo.Replica.{topic}");
            var settings = (options ?? new ReplicaOptions()) with { Logger = logger };
            var replica = createReplica(ServiceRegistrations.GetClient(provider, serviceKey).GetTopic(topic), settings);
            return new ReplicaHostedService<TState>(replica, settings);
        });
        services.AddKeyedSingleton<IReplica<TState>>(serviceKey, (provider, _) => GetReplica(provider));
        services.Configure<HealthCheckServiceOptions>(checks =>
        {
            var name = serviceKey is null ? $"ordo-replica-{topic}" : $"ordo-replica-{serviceKey}-{topic}";
            if (!checks.Registrations.Any(check => string.Equals(check.Name, name, StringComparison.OrdinalIgnoreCase)))
            {
                checks.Registrations.Add(
                    new HealthCheckRegistration(name, GetReplica, failureStatus: null, tags: null)
                );
            }
        });
        return services;

        ReplicaHostedService<TState> GetService(IServiceProvider provider) =>
            provider.GetRequiredKeyedService<ReplicaHostedService<TState>>(serviceKey);

        Replica<TState> GetReplica(IServiceProvider provider) => GetService(provider).Replica;
    }

    private static void AddOptions(
        IServiceCollection services,
        string? serviceKey,
        Action<OrdoClientOptions>? configure
    )
    {
        ArgumentNullException.ThrowIfNull(services);
        var source = new ClientConfiguration(serviceKey);
        var options = services.AddOptions<OrdoClientOptions>(source.OptionsName);
        if (ServiceRegistrations.TryAddClientSource(services, isEmbedded: false, serviceKey))
        {
            options.Configure<IServiceProvider>(
                (clientOptions, provider) =>
                {
                    if (provider.GetService<IConfiguration>() is { } configuration)
                    {
                        source.Bind(configuration, clientOptions);
                    }
                }
            );
            services.AddSingleton<IValidateOptions<OrdoClientOptions>>(
                new OrdoClientOptionsValidator(source.OptionsName, source.Section)
            );
            options.ValidateOnStart();
        }

        if (configure is not null)
        {
            options.Configure(configure);
        }
    }

    private static OrdoClient CreateClient(IServiceProvider provider, string? serviceKey) =>
        new(
            provider.GetRequiredService<IOptionsMonitor<OrdoClientOptions>>().Get(serviceKey),
            provider.GetService<ILoggerFactory>()
        )
        {
            Declarations = provider.GetKeyedService<DeclarationService>(serviceKey),
        };

    private sealed record ReplicaRegistration(Type StateType, string Topic);
}
