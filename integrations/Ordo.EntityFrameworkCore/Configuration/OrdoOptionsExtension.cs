using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata.Conventions.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Ordo.EntityFrameworkCore;

/// <summary>The part of a context's options that <c>UseOrdo</c> adds.</summary>
internal sealed class OrdoOptionsExtension : IDbContextOptionsExtension
{
    public DbContextOptionsExtensionInfo Info => new ExtensionInfo(this);

    /// <summary>Returns the numberer that is registered for a context's class or for one of its base classes.</summary>
    public static Numberer GetNumberer(DbContext context)
    {
        var options = context.GetService<IDbContextOptions>();
        if (options.FindExtension<OrdoOptionsExtension>() is null)
        {
            throw CreateMissingError();
        }

        var services = options.FindExtension<CoreOptionsExtension>()?.ApplicationServiceProvider;
        for (var type = context.GetType(); type is not null; type = type.BaseType)
        {
            if (services?.GetKeyedService<Numberer>(type) is { } numberer)
            {
                return numberer;
            }
        }

        var name = context.GetType().Name;
        throw new InvalidOperationException(
            $"Numbering is not configured for {name}. Call AddOrdoNumbering<{name}>(), and get the context from the "
                + "same services. If you build its options yourself, add UseApplicationServiceProvider()."
        );
    }

    public static InvalidOperationException CreateMissingError() =>
        new("The context does not use Ordo. Add UseOrdo() to its options, as in options.UseSqlite(...).UseOrdo().");

    public void ApplyServices(IServiceCollection services)
    {
        new EntityFrameworkServicesBuilder(services).TryAdd<IConventionSetPlugin, NumberingConvention>();
        services.AddScoped<TransactionGuard>();
        services.AddScoped<NumberingInterceptor>();
        services.AddScoped<IResettableService>(provider => provider.GetRequiredService<NumberingInterceptor>());
        services.Replace(ServiceDescriptor.Scoped<IInterceptors, OrderedInterceptors>());
    }

    public void Validate(IDbContextOptions options) { }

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
