using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Ordo.Client;
using Ordo.Client.Hosting;
using Ordo.Server;
using Ordo.Server.Embedded;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Extension methods that embed an Ordo member in a .NET Generic Host or ASP.NET Core application.</summary>
public static class OrdoMemberServiceCollectionExtensions
{
    /// <summary>
    /// Embeds a member in the application, and registers a singleton <see cref="IOrdoClient"/> that calls it
    /// in-process.
    /// </summary>
    /// <remarks>Without configuration, the member is a single-member cluster, opens no port, and stores its data in
    /// <c>ordo-data/member-1</c> under the content root. For its initialization, lifetime and startup errors, see
    /// <see cref="AddOrdoMember(IServiceCollection, Action{OrdoMemberOptions})"/>.</remarks>
    /// <typeparam name="TBuilder">The type of the application builder.</typeparam>
    /// <param name="builder">The application builder.</param>
    /// <param name="configure">
    /// An optional callback that changes the options. It overrides the <c>Ordo</c> configuration section.
    /// </param>
    /// <returns>The same builder, so that calls can be chained.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="builder"/> is null.</exception>
    /// <exception cref="InvalidOperationException"><c>AddOrdoClient()</c> has also been called.</exception>
    /// <example>
    /// <code>
    /// var builder = WebApplication.CreateBuilder(args);
    /// builder.AddOrdoMember();
    /// var app = builder.Build();
    /// app.MapPost("/tickets", async (IOrdoClient ordo) => await ordo.GetSequence("tickets").NextAsync());
    /// app.Run();
    /// </code>
    /// </example>
    public static TBuilder AddOrdoMember<TBuilder>(this TBuilder builder, Action<OrdoMemberOptions>? configure = null)
        where TBuilder : IHostApplicationBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddOrdoMember(configure);
        return builder;
    }

    /// <summary>
    /// Embeds a member in the application, and registers a singleton <see cref="IOrdoClient"/> that calls it
    /// in-process.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The member starts before ordinary hosted services and stops after them. Calling this method again adds another
    /// <paramref name="configure"/> callback, but no second member.
    /// </para>
    /// <para>
    /// A member initializes a new cluster itself only in the Development environment. Elsewhere, initialize a single
    /// member by running the application once with <c>--ordo-init</c> as its last argument. That process exits before
    /// any other hosted service starts. Several members wait for <c>ordo cluster init</c>.
    /// </para>
    /// <para>
    /// Starting the host throws <see cref="ConfigurationException"/> for invalid options, and
    /// <see cref="ServerStartException"/> for an uninitialized single member or an unusable data directory, certificate
    /// or port. If the member fails later, it stops the application with exit code 1.
    /// </para>
    /// </remarks>
    /// <param name="services">The services of the application.</param>
    /// <param name="configure">
    /// An optional callback that changes the options. It overrides the <c>Ordo</c> configuration section.
    /// </param>
    /// <returns>The same service collection, so that calls can be chained.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="services"/> is null.</exception>
    /// <exception cref="InvalidOperationException"><c>AddOrdoClient()</c> has also been called.</exception>
    /// <example>
    /// <code>
    /// services.AddOrdoMember(options => options.DataDirectory = "/var/lib/shop/ordo");
    /// </code>
    /// </example>
    public static IServiceCollection AddOrdoMember(
        this IServiceCollection services,
        Action<OrdoMemberOptions>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(services);
        ServiceRegistrations.TryAddClientSource(services, isEmbedded: true);
        return AddMemberServices(services, configure);
    }

    /// <summary>Adds the member even if the application has a network client, which Ordo.Testing replaces.</summary>
    internal static IServiceCollection AddMemberServices(
        IServiceCollection services,
        Action<OrdoMemberOptions>? configure
    )
    {
        if (configure is not null)
        {
            services.AddSingleton(new ConfigureMemberCallback(configure));
        }

        if (services.Any(service => service.ServiceType == typeof(EmbeddedMember)))
        {
            return services;
        }

        services.TryAddSingleton<MemberHostOpener>(MemberHost.Open);
        services.AddSingleton<EmbeddedMember>();
        ServiceRegistrations.AddMemberHostedService(services, provider =>
            provider.GetRequiredService<EmbeddedMember>()
        );
        services.AddSingleton<IOrdoClient>(provider => provider.GetRequiredService<EmbeddedMember>().CreateClient());
        return services;
    }

    /// <summary>Adds a health check for the embedded member, which must be registered separately.</summary>
    /// <remarks>
    /// The check passes if the member is ready. A ready member accepts commands and completes a linearizable read
    /// within the maximum election timeout.
    /// </remarks>
    /// <param name="builder">The health checks builder.</param>
    /// <param name="name">The name of the health check.</param>
    /// <param name="failureStatus">
    /// The status to report if the check fails, or null for <see cref="HealthStatus.Unhealthy"/>.
    /// </param>
    /// <param name="tags">Optional tags by which health checks can be filtered.</param>
    /// <returns>The same builder, so that calls can be chained.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="builder"/> is null.</exception>
    /// <example>
    /// <code>
    /// builder.AddOrdoMember();
    /// builder.Services.AddHealthChecks().AddOrdoMember(tags: ["ready"]);
    /// </code>
    /// </example>
    public static IHealthChecksBuilder AddOrdoMember(
        this IHealthChecksBuilder builder,
        string name = "ordo-member",
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(
            new HealthCheckRegistration(
                name,
                provider => new MemberHealthCheck(provider.GetRequiredService<EmbeddedMember>()),
                failureStatus,
                tags
            )
        );
    }
}
