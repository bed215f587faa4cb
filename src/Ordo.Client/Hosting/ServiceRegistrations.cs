using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Ordo.Client.Hosting;

/// <summary>Keeps Ordo's registrations consistent, in whichever order an application makes them.</summary>
internal static class ServiceRegistrations
{
    /// <summary>Returns the singleton instances that have been registered for a type and a key.</summary>
    public static List<T> GetInstances<T>(IServiceCollection services, string? serviceKey = null) =>
        [
            .. services
                .Where(service => service.ServiceType == typeof(T) && Equals(service.ServiceKey, serviceKey))
                .Select(service =>
                    service.IsKeyedService ? service.KeyedImplementationInstance : service.ImplementationInstance
                )
                .OfType<T>(),
        ];

    /// <summary>Records what provides a client. Returns false if the same choice has been made before.</summary>
    /// <exception cref="InvalidOperationException">The application has made the opposite choice.</exception>
    public static bool TryAddClientSource(IServiceCollection services, bool isEmbedded, string? serviceKey = null)
    {
        if (GetInstances<ClientSource>(services, serviceKey) is not [var earlier])
        {
            services.AddKeyedSingleton(serviceKey, new ClientSource(isEmbedded));
            return true;
        }

        if (earlier.IsEmbedded != isEmbedded)
        {
            throw new InvalidOperationException(
                "Both AddOrdoClient() and AddOrdoMember() were called, but only one of them can provide IOrdoClient. "
                    + "Remove one call. To use another cluster beside the embedded member, call AddKeyedOrdoClient()."
            );
        }

        return false;
    }

    /// <summary>Resolves a client, or throws an exception that says how to register it.</summary>
    public static IOrdoClient GetClient(IServiceProvider provider, string? serviceKey = null)
    {
        if (serviceKey is null)
        {
            return provider.GetService<IOrdoClient>()
                ?? throw new InvalidOperationException(
                    "No Ordo client is registered. Call AddOrdoClient() to connect to a cluster, or AddOrdoMember() "
                        + "to embed a member."
                );
        }

        return provider.GetKeyedService<IOrdoClient>(serviceKey)
            ?? throw new InvalidOperationException(
                $"No Ordo client has the key '{serviceKey}'. Call AddKeyedOrdoClient(\"{serviceKey}\")."
            );
    }

    /// <summary>Adds the embedded member as the hosted service that starts first and stops last.</summary>
    public static void AddMemberHostedService(
        IServiceCollection services,
        Func<IServiceProvider, IHostedService> factory
    ) => services.Insert(0, new MemberDescriptor(factory));

    /// <summary>Adds a hosted service that starts after the embedded member, but before the application's.</summary>
    public static void AddHostedServiceAfterMember(
        IServiceCollection services,
        Func<IServiceProvider, IHostedService> factory
    )
    {
        var member = services.OfType<MemberDescriptor>().FirstOrDefault();
        services.Insert(member is null ? 0 : services.IndexOf(member) + 1, ServiceDescriptor.Singleton(factory));
    }

    private sealed record ClientSource(bool IsEmbedded);

    private sealed class MemberDescriptor(Func<IServiceProvider, IHostedService> factory)
        : ServiceDescriptor(typeof(IHostedService), factory, ServiceLifetime.Singleton);
}
