using Microsoft.EntityFrameworkCore.Infrastructure;
using Ordo.EntityFrameworkCore;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Connects a <see cref="DbContext"/> to Ordo.</summary>
public static class OrdoDbContextOptionsBuilderExtensions
{
    /// <summary>Makes the context number the entities that are configured with <c>HasOrdoNumber</c>.</summary>
    /// <remarks>
    /// Saving such an entity also needs <c>AddOrdoNumbering</c> in the application's services. Migrations and queries
    /// do not.
    /// </remarks>
    /// <param name="builder">The options of a context for a relational database.</param>
    /// <typeparam name="TBuilder">The type of the options builder.</typeparam>
    /// <returns>The same builder, for chaining.</returns>
    /// <example>
    /// <code>
    /// builder.Services.AddDbContext&lt;Billing&gt;(options => options.UseNpgsql(connectionString).UseOrdo());
    /// </code>
    /// </example>
    public static TBuilder UseOrdo<TBuilder>(this TBuilder builder)
        where TBuilder : DbContextOptionsBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        ((IDbContextOptionsBuilderInfrastructure)builder).AddOrUpdateExtension(new OrdoOptionsExtension());
        return builder;
    }
}
