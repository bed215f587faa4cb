using Microsoft.Extensions.DependencyInjection.Extensions;
using Ordo.Client;
using Ordo.Server;
using Ordo.Server.Embedded;
using Ordo.Server.Options;
using Ordo.Storage;
using Ordo.Testing;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Puts the member of a whole program that is tested into memory.</summary>
public static class OrdoTestServiceCollectionExtensions
{
    /// <summary>
    /// Gives a program a member in memory, as <see cref="OrdoTestMember"/> is one, whatever its configuration says.
    /// </summary>
    /// <remarks>
    /// It stands in place of the member of <c>AddOrdoMember()</c> or the client of <c>AddOrdoClient()</c>, and opens no
    /// file and no port. <see cref="OrdoFaults"/> is a service of the program from then on.
    /// </remarks>
    /// <param name="services">
    /// The program's, with its own in them: in <c>ConfigureTestServices</c> of <c>WebApplicationFactory</c>.
    /// </param>
    /// <param name="options">Null for the defaults.</param>
    /// <exception cref="ArgumentException">An option is outside its limits.</exception>
    public static IServiceCollection UseOrdoInMemory(this IServiceCollection services, OrdoTestOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        var testOptions = OrdoTestOptions.GetValidatedOrDefault(options);
        services.AddOrdoMember(ConfigureSingleMember);
        services.Replace(
            ServiceDescriptor.Singleton<MemberHostOpener>(
                (_, _) =>
                    OrdoTestMember.OpenHost(
                        new MemoryDisk(),
                        testOptions.TimeProvider ?? new ManualWallClock(OrdoTestOptions.DefaultStartTime)
                    )
            )
        );
        services.Replace(ServiceDescriptor.Singleton(new OrdoFaults()));
        services.Replace(
            ServiceDescriptor.Singleton<IOrdoClient>(provider =>
            {
                var embeddedMember = provider.GetRequiredService<EmbeddedMember>();
                var member = new FaultInjectingMember(provider.GetRequiredService<OrdoFaults>(), () =>
                    embeddedMember.MemberHost
                    ?? throw new InvalidOperationException("The program that is tested has not started.")
                );
                return InProcessClient.ForTests(member, testOptions.Timeout);
            })
        );
        return services;
    }

    private static void ConfigureSingleMember(OrdoMemberOptions options)
    {
        options.Members.Clear();
        options.MemberId = FaultInjectingMember.MemberId;
        options.ApiPort = 0;
        options.DataDirectory = "memory"; // Only a name, for the log.
    }
}
