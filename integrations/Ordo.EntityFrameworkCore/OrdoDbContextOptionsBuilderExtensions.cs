using Microsoft.EntityFrameworkCore.Infrastructure;
using Ordo.Client;
using Ordo.EntityFrameworkCore;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Connects a <see cref="DbContext"/> to Ordo.</summary>
public static class OrdoDbContextOptionsBuilderExtensions
{
    /// <summary>Makes <c>SaveChanges</c> assign the numbers that are configured with <c>HasOrdoSequence</c>.</summary>
    /// <remarks>
    /// If your own interceptors add or change numbered entities, add those interceptors before you call this method.
    /// </remarks>
    /// <param name="builder">The options of a context for a relational database.</param>
    /// <param name="client">
    /// The client, or null to get it from the application's services when the first number is needed.
    /// </param>
    /// <typeparam name="TBuilder">The type of the options builder.</typeparam>
    /// <returns>The same builder, for chaining.</returns>
    /// <example>
    /// <code>
    /// builder.Services.AddDbContext&lt;Billing&gt;(options => options.UseNpgsql(connectionString).UseOrdo());
    /// </code>
    /// </example>
    public static TBuilder UseOrdo<TBuilder>(this TBuilder builder, IOrdoClient? client = null)
        where TBuilder : DbContextOptionsBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        var previous = builder.Options.FindExtension<OrdoOptionsExtension>();
        if (previous is null)
        {
            builder.AddInterceptors(NumberingInterceptor.Instance);
        }

        var extension = new OrdoOptionsExtension(client ?? previous?.Client);
        ((IDbContextOptionsBuilderInfrastructure)builder).AddOrUpdateExtension(extension);
        return builder;
    }
}
