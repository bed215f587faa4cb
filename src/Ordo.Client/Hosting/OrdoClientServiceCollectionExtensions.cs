using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Ordo.Client;
using Ordo.Client.Declarations;
using Ordo.Client.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers Ordo clients and health checks for dependency injection.</summary>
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
        services.TryAddKeyedSingleton<IOrdoClient>(serviceKey, (provider, _) =>
            provider.GetService<KeyedClientReplacement>()?.Invoke(serviceKey) ?? CreateClient(provider, serviceKey)
        );
        return services;
    }

    /// <summary>
    /// Adds a health check for the client. The check passes if a member reports a leader or a healthy etcd backend.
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
}
