using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Ordo.Client;
using Ordo.Client.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Ordo's client in a host's services.</summary>
public static class OrdoClientServiceCollectionExtensions
{
    /// <summary>
    /// Adds one <see cref="IOrdoClient"/> for the program, with the options of the configuration's section <c>Ordo</c>.
    /// </summary>
    /// <remarks>Wrong options stop the host at its start, with key, value and what is allowed.</remarks>
    /// <param name="configure">Changes the options after the configuration; null for nothing.</param>
    public static IServiceCollection AddOrdoClient(
        this IServiceCollection services,
        Action<OrdoClientOptions>? configure = null
    )
    {
        AddOptions(services, Options.Options.DefaultName, OrdoClientOptions.SectionName, configure);
        services.TryAddSingleton<IOrdoClient>(provider => CreateClient(provider, Options.Options.DefaultName));
        return services;
    }

    /// <summary>
    /// Adds a client of one cluster out of several as a keyed service, with the options of <c>Ordo:{serviceKey}</c>.
    /// </summary>
    /// <param name="serviceKey">The name of the cluster in this program.</param>
    /// <param name="configure">Changes the options after the configuration; null for nothing.</param>
    public static IServiceCollection AddKeyedOrdoClient(
        this IServiceCollection services,
        string serviceKey,
        Action<OrdoClientOptions>? configure = null
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(serviceKey);
        AddOptions(services, serviceKey, $"{OrdoClientOptions.SectionName}:{serviceKey}", configure);
        services.TryAddKeyedSingleton<IOrdoClient>(serviceKey, (provider, _) => CreateClient(provider, serviceKey));
        return services;
    }

    /// <summary>
    /// Adds an <see cref="IReplica{TState}"/>: a state of your own that is the same in every process that adds it.
    /// </summary>
    /// <remarks>
    /// It needs <c>AddOrdoClient()</c> or <c>AddOrdoMember()</c>. The start of the host waits for the replica to join,
    /// for at most <see cref="ReplicaOptions.StartTimeout"/>. The start fails if the state cannot be saved, or if the
    /// cluster rejects the replica within that time. An application that has health checks gets one named
    /// <c>ordo-replica-{topic}</c>, which fails while the replica has not joined or is stuck.
    /// </remarks>
    /// <param name="topic">The topic that its commands travel on, which nothing else should use.</param>
    /// <param name="options">Null for the defaults.</param>
    /// <typeparam name="TState">The state, which implements <see cref="IReplicatedState{TCommand, TResult}"/>.</typeparam>
    public static IServiceCollection AddReplica<TState>(
        this IServiceCollection services,
        string topic,
        ReplicaOptions? options = null
    )
        where TState : class, new() => AddReplicaCore<TState>(services, topic, serializer: null, options);

    /// <summary>Adds an <see cref="IReplica{TState}"/> that saves its checkpoints with your own serializer.</summary>
    /// <inheritdoc cref="AddReplica{TState}(IServiceCollection, string, ReplicaOptions?)" path="/remarks"/>
    /// <param name="topic">The topic of the state, which nothing else should use.</param>
    /// <param name="serializer">Converts the state to and from the bytes of a checkpoint.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <typeparam name="TState">The state, which implements <see cref="IReplicatedState{TCommand, TResult}"/>.</typeparam>
    /// <returns>The same services, for chaining.</returns>
    public static IServiceCollection AddReplica<TState>(
        this IServiceCollection services,
        string topic,
        IReplicaSerializer<TState> serializer,
        ReplicaOptions? options = null
    )
        where TState : class, new()
    {
        ArgumentNullException.ThrowIfNull(serializer);
        return AddReplicaCore(services, topic, serializer, options);
    }

    /// <summary>
    /// Adds a check that is healthy while a member answers the program's client and knows a leader, and while no
    /// replica of that client is stuck.
    /// </summary>
    /// <param name="serviceKey">The key of the <see cref="IOrdoClient"/>; null for the one without.</param>
    /// <param name="failureStatus">What a failure counts as; null for unhealthy.</param>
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
                provider => new OrdoHealthCheck(
                    serviceKey is null
                        ? provider.GetRequiredService<IOrdoClient>()
                        : provider.GetRequiredKeyedService<IOrdoClient>(serviceKey)
                ),
                failureStatus,
                tags
            )
        );
    }

    private static IServiceCollection AddReplicaCore<TState>(
        IServiceCollection services,
        string topic,
        IReplicaSerializer<TState>? serializer,
        ReplicaOptions? options
    )
        where TState : class, new()
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddSingleton(provider =>
        {
            var logger = provider.GetRequiredService<ILoggerFactory>().CreateLogger($"Ordo.Replica.{topic}");
            var settings = (options ?? new ReplicaOptions()) with { Logger = logger };
            var replica = new Replica<TState>(
                provider.GetRequiredService<IOrdoClient>().GetTopic(topic),
                settings,
                serializer
            );
            return new ReplicaHostedService<TState>(replica, settings);
        });
        services.AddSingleton<IReplica<TState>>(GetReplica);
        services.Configure<HealthCheckServiceOptions>(checks =>
        {
            var name = $"ordo-replica-{topic}";
            if (!checks.Registrations.Any(check => string.Equals(check.Name, name, StringComparison.OrdinalIgnoreCase)))
            {
                checks.Registrations.Add(
                    new HealthCheckRegistration(name, GetReplica, failureStatus: null, tags: null)
                );
            }
        });
        return services.AddHostedService(provider => provider.GetRequiredService<ReplicaHostedService<TState>>());

        static Replica<TState> GetReplica(IServiceProvider provider) =>
            provider.GetRequiredService<ReplicaHostedService<TState>>().Replica;
    }

    private static void AddOptions(
        IServiceCollection services,
        string name,
        string section,
        Action<OrdoClientOptions>? configure
    )
    {
        ArgumentNullException.ThrowIfNull(services);
        var options = services.AddOptions<OrdoClientOptions>(name);
        options.Configure<IServiceProvider>(
            (clientOptions, provider) => provider.GetService<IConfiguration>()?.GetSection(section).Bind(clientOptions)
        );
        if (configure is not null)
        {
            options.Configure(configure);
        }

        services.AddSingleton<IValidateOptions<OrdoClientOptions>>(new OrdoClientOptionsValidator(name, section));
        options.ValidateOnStart();
    }

    private static OrdoClient CreateClient(IServiceProvider provider, string name) =>
        new(
            provider.GetRequiredService<IOptionsMonitor<OrdoClientOptions>>().Get(name),
            provider.GetService<ILoggerFactory>()
        );
}
