using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Client;
using Ordo.Client.Declarations;
using Ordo.Client.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Declares the sequences and topics that an application needs.</summary>
public static class OrdoDeclarationServiceCollectionExtensions
{
    /// <summary>Declares a sequence of formatted numbers, which is created at startup unless it exists.</summary>
    /// <remarks>
    /// <para>
    /// Also call <c>AddOrdoClient()</c> or <c>AddOrdoMember()</c>, in any order. The host sends the declaration before
    /// it starts the web server and other hosted services. A declaration never changes an existing definition. Startup
    /// fails with <see cref="OrdoRejectedException"/> if the definition is invalid or differs from the existing one.
    /// Creating needs the admin permission on the name. If the name exists, the write permission is enough.
    /// </para>
    /// <para>
    /// If the cluster is unavailable, the host starts after the client's timeout and retries in the background. Until
    /// the cluster confirms the declaration, the health check <c>ordo-declarations</c> fails, and the client neither
    /// requests numbers nor publishes under this name. Such a call waits up to the client's timeout, and then throws
    /// <see cref="OrdoUnavailableException"/>.
    /// </para>
    /// </remarks>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The name of the sequence.</param>
    /// <param name="format">The format and the other settings of the sequence.</param>
    /// <param name="serviceKey">The key of the <see cref="IOrdoClient"/>, or null for the default client.</param>
    /// <returns>The same services, for chaining.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="InvalidOperationException">The sequence is already declared differently.</exception>
    /// <example>
    /// <code>
    /// builder.Services.AddOrdoSequence("invoices", new NumberFormat("INV-{yyyy}-{id:00000}", NumberPeriod.Year));
    /// </code>
    /// </example>
    public static IServiceCollection AddOrdoSequence(
        this IServiceCollection services,
        string name,
        NumberFormat format,
        string? serviceKey = null
    )
    {
        ArgumentNullException.ThrowIfNull(format);
        ClientLimits.CheckSequenceSettings(format.Start, step: 1, format.KeyRetention);
        return Add(services, new RegisterDeclaration(name, format), serviceKey);
    }

    /// <summary>Declares a sequence of plain IDs, which is created at startup unless it exists.</summary>
    /// <inheritdoc cref="AddOrdoSequence(IServiceCollection, string, NumberFormat, string?)" path="/remarks"/>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The name of the sequence.</param>
    /// <param name="start">The first ID, at least 0.</param>
    /// <param name="step">The difference between consecutive IDs, from 1 to 1,000,000,000.</param>
    /// <param name="keyRetention">
    /// How long idempotency keys are kept, from 1 second to 30 days. Null means 7 days for a new sequence, and accepts
    /// the retention of an existing one.
    /// </param>
    /// <param name="serviceKey">The key of the <see cref="IOrdoClient"/>, or null for the default client.</param>
    /// <returns>The same services, for chaining.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="InvalidOperationException">The sequence is already declared differently.</exception>
    public static IServiceCollection AddOrdoSequence(
        this IServiceCollection services,
        string name,
        long start = 1,
        long step = 1,
        TimeSpan? keyRetention = null,
        string? serviceKey = null
    )
    {
        ClientLimits.CheckSequenceSettings(start, step, keyRetention);
        return Add(services, new PlainSequenceDeclaration(name, start, step, keyRetention), serviceKey);
    }

    /// <summary>Declares a topic, which is created at startup unless it exists.</summary>
    /// <inheritdoc cref="AddOrdoSequence(IServiceCollection, string, NumberFormat, string?)" path="/remarks"/>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The name of the topic. Do not declare the topic of a replica, which creates its own.</param>
    /// <param name="retention">
    /// When old messages are trimmed. Null keeps all messages of a new topic, and accepts the retention of an existing
    /// one.
    /// </param>
    /// <param name="serviceKey">The key of the <see cref="IOrdoClient"/>, or null for the default client.</param>
    /// <returns>The same services, for chaining.</returns>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    /// <exception cref="InvalidOperationException">The topic is already declared differently.</exception>
    public static IServiceCollection AddOrdoTopic(
        this IServiceCollection services,
        string name,
        TopicRetention? retention = null,
        string? serviceKey = null
    ) => Add(services, new TopicDeclaration(name, retention), serviceKey);

    private static IServiceCollection Add(IServiceCollection services, Declaration declaration, string? serviceKey)
    {
        ArgumentNullException.ThrowIfNull(services);
        var (kind, name) = declaration;
        ClientLimits.CheckName(name, kind);
        var declared = ServiceRegistrations.GetInstances<Declaration>(services, serviceKey);
        if (declared.Count == 0)
        {
            AddDeclarationService(services, serviceKey);
        }

        var earlier = declared.Find(other => other.Kind == kind && other.Name == name);
        if (earlier is null)
        {
            services.AddKeyedSingleton(serviceKey, declaration);
        }
        else if (!earlier.HasSameDefinition(declaration))
        {
            throw new InvalidOperationException(
                $"The {kind} '{name}' is declared twice with different definitions. Remove one declaration, or give "
                    + "each its own name."
            );
        }

        return services;
    }

    private static void AddDeclarationService(IServiceCollection services, string? serviceKey)
    {
        services.AddKeyedSingleton(serviceKey, (provider, _) =>
            new DeclarationService(
                provider.GetKeyedServices<Declaration>(serviceKey),
                () => ServiceRegistrations.GetClient(provider, serviceKey),
                provider.GetService<ILoggerFactory>()?.CreateLogger("Ordo.Declarations") ?? NullLogger.Instance
            )
        );
        ServiceRegistrations.AddHostedServiceAfterMember(services, GetService);

        var checkName = serviceKey is null ? "ordo-declarations" : $"ordo-declarations-{serviceKey}";
        services.Configure<HealthCheckServiceOptions>(checks =>
            checks.Registrations.Add(
                new HealthCheckRegistration(checkName, GetService, failureStatus: null, tags: null)
            )
        );

        DeclarationService GetService(IServiceProvider provider) =>
            provider.GetRequiredKeyedService<DeclarationService>(serviceKey);
    }
}
