using Microsoft.Extensions.DependencyInjection.Extensions;
using Ordo.Client;
using Ordo.Client.Declarations;
using Ordo.Client.Hosting;
using Ordo.Server.Embedded;
using Ordo.Server.Options;
using Ordo.Storage;
using Ordo.Testing;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Replaces the Ordo member or cluster of an application under test.</summary>
public static class OrdoTestServiceCollectionExtensions
{
    /// <summary>
    /// Gives the application an in-memory member like <see cref="OrdoTestMember"/>, regardless of its configuration.
    /// </summary>
    /// <remarks>
    /// It replaces the member of <c>AddOrdoMember()</c> or the client of <c>AddOrdoClient()</c>, and opens no file or
    /// port. The member initializes itself in every environment. This method also registers
    /// <see cref="OrdoTestAvailability"/> as a service. Each client of <c>AddKeyedOrdoClient()</c> gets a member of its
    /// own, which is an <see cref="OrdoTestMember"/> with the same service key.
    /// </remarks>
    /// <param name="services">
    /// The application's services. Call this method after the application has registered them, for example in
    /// <c>ConfigureTestServices</c> of <c>WebApplicationFactory</c>.
    /// </param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <returns>The same services, for chaining.</returns>
    /// <exception cref="ArgumentException">An option is outside its limits.</exception>
    /// <example>
    /// <code>
    /// await using var app = new WebApplicationFactory&lt;Program&gt;().WithWebHostBuilder(host =>
    ///     host.ConfigureTestServices(services => services.UseOrdoInMemory()));
    /// </code>
    /// </example>
    public static IServiceCollection UseOrdoInMemory(this IServiceCollection services, OrdoTestOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        var testOptions = OrdoTestOptions.GetValidatedOrDefault(options);
        var clock = new TestMemberClock(testOptions.GetUtcNow);
        OrdoMemberServiceCollectionExtensions.AddMemberServices(services, member =>
            ConfigureSingleMember(member, testOptions.Timeout)
        );
        services.Replace(
            ServiceDescriptor.Singleton<MemberHostOpener>((_, _) => OrdoTestMember.OpenHost(new MemoryDisk(), clock))
        );
        services.Replace(
            ServiceDescriptor.Singleton<IOrdoClient>(provider =>
                provider.GetRequiredService<EmbeddedMember>().CreateClient()
            )
        );
        services.TryAddSingleton(provider => new OrdoTestAvailability(
            provider.GetRequiredService<EmbeddedMember>().Transport
        ));
        services.AddKeyedSingleton(KeyedService.AnyKey, (provider, key) =>
            OrdoTestMember.Start(testOptions, provider.GetKeyedService<DeclarationService>(key))
        );
        services.AddSingleton<KeyedClientReplacement>(provider =>
            key => provider.GetRequiredKeyedService<OrdoTestMember>(key).Client
        );
        return services;
    }

    private static void ConfigureSingleMember(OrdoMemberOptions options, TimeSpan timeout)
    {
        options.Timeout = timeout;
        options.Members.Clear();
        options.MemberId = OrdoTestMember.MemberId;
        options.ApiPort = 0;
        options.ZooKeeperPort = 0;
        options.IsInitializedByHost = true;
        options.AllowsInsecureEtcd = true; // The member never connects to the configured etcd.
        options.DataDirectory = "memory"; // This name only appears in log messages.
    }
}
