using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata.Conventions.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>The part of a context's options that <c>UseOrdo</c> adds.</summary>
internal sealed class OrdoOptionsExtension(IOrdoClient? client) : IDbContextOptionsExtension
{
    /// <summary>The client that was passed to <c>UseOrdo</c>, if any.</summary>
    public IOrdoClient? Client => client;

    public DbContextOptionsExtensionInfo Info => new ExtensionInfo(this);

    /// <summary>Returns a handle that never creates the sequence, because it would then lack its format.</summary>
    public static ISequence GetSequence(DbContext context, string name)
    {
        var ordo = context.GetService<IDbContextOptions>().FindExtension<OrdoOptionsExtension>()?.Client
            ?? FindApplicationService<IOrdoClient>(context)
            ?? throw new InvalidOperationException(
                $"{context.GetType().Name} has no Ordo client. Call AddOrdoClient() or AddOrdoMember(), and register "
                    + "the context with AddDbContext(). Without dependency injection, pass a client to UseOrdo()."
            );
        return ordo.GetSequence(name, mustExist: true);
    }

    public static TService? FindApplicationService<TService>(DbContext context)
        where TService : class
    {
        var coreOptions = context.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>();
        return coreOptions?.ApplicationServiceProvider?.GetService<TService>();
    }

    public void ApplyServices(IServiceCollection services) =>
        new EntityFrameworkServicesBuilder(services).TryAdd<IConventionSetPlugin, NumberingConvention>();

    public void Validate(IDbContextOptions options) { }

    /// <summary>Tells EF Core that contexts can share its internal services even if their clients differ.</summary>
    private sealed class ExtensionInfo(OrdoOptionsExtension extension) : DbContextOptionsExtensionInfo(extension)
    {
        public override bool IsDatabaseProvider => false;

        public override string LogFragment => "using Ordo ";

        public override int GetServiceProviderHashCode() => 0;

        public override bool ShouldUseSameServiceProvider(DbContextOptionsExtensionInfo other) =>
            other is ExtensionInfo;

        public override void PopulateDebugInfo(IDictionary<string, string> debugInfo) => debugInfo["Ordo"] = "1";
    }
}
