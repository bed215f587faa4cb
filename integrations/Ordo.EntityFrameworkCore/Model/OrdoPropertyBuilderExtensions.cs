using System.Collections;
using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Ordo.EntityFrameworkCore;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Configures properties that hold document numbers.</summary>
public static class OrdoPropertyBuilderExtensions
{
    /// <summary>Assigns a number from Ordo to this property when a new entity is saved.</summary>
    /// <remarks>
    /// This adds the table of <see cref="NumberClaim"/> to the model, so an existing database needs a migration.
    /// The property becomes required and gets a unique index. The number, date and series cannot be changed after the
    /// insert. If Ordo returns no number, <c>SaveChanges</c> throws an <see cref="Ordo.Client.OrdoException"/> and
    /// saves nothing. If the document was saved before, it throws <see cref="NumberAlreadySavedException"/>.
    /// </remarks>
    /// <param name="builder">A string property that is not part of a primary or alternate key.</param>
    /// <param name="sequence">The name of an existing sequence with a format.</param>
    /// <param name="key">
    /// The property that identifies the document, or several as in <c>i => new { i.OrderId, i.Part }</c>. The value is
    /// the idempotency key, so every attempt to save the document gets the same number until that is archived. It must
    /// be the same in every attempt, so neither the database nor EF Core may generate it.
    /// </param>
    /// <param name="date">
    /// The property with the document's date, which selects the period. <c>SaveChanges</c> overwrites it with the date
    /// in Ordo's register. In a retry, that is the date of the first attempt.
    /// </param>
    /// <param name="series">The property with the document's series, or null if the format has no series.</param>
    /// <typeparam name="TEntity">The entity type, which C# cannot infer from a property builder.</typeparam>
    /// <returns>The same builder, for chaining.</returns>
    /// <exception cref="ArgumentException">An expression does not select properties of the entity.</exception>
    /// <exception cref="InvalidOperationException">
    /// The context's options lack <c>UseOrdo()</c>, or the property is already configured differently.
    /// </exception>
    /// <example>
    /// <code>
    /// modelBuilder.Entity&lt;Invoice&gt;().Property(i => i.Number)
    ///     .HasOrdoSequence&lt;Invoice&gt;("invoices", key: i => i.OrderId, date: i => i.IssuedOn);
    /// </code>
    /// </example>
    public static PropertyBuilder HasOrdoSequence<TEntity>(
        this PropertyBuilder builder,
        string sequence,
        Expression<Func<TEntity, object?>> key,
        Expression<Func<TEntity, DateOnly>> date,
        Expression<Func<TEntity, string?>>? series = null
    )
        where TEntity : class
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(sequence);
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(date);

        var property = builder.Metadata;
        var entityType = (IMutableEntityType)property.DeclaringType;
        if (entityType.Model.FindAnnotation(OrdoAnnotations.IsEnabled) is null)
        {
            throw new InvalidOperationException(
                $"{entityType.DisplayName()}.{property.Name} has an Ordo sequence, but its context does not use Ordo. "
                    + "Add UseOrdo() to the context's options, as in options.UseSqlite(...).UseOrdo()."
            );
        }

        SetOnce(property, OrdoAnnotations.Sequence, sequence);
        SetOnce(
            property,
            OrdoAnnotations.KeyProperties,
            key.GetMemberAccessList().Select(member => member.Name).ToArray()
        );
        SetOnce(property, OrdoAnnotations.DateProperty, date.GetMemberAccess().Name);
        SetOnce(property, OrdoAnnotations.SeriesProperty, series?.GetMemberAccess().Name);

        // A convention cannot add this table. EF Core also applies conventions to the model of its migrations history,
        // and would create the table twice.
        if (entityType.Model.FindEntityType(typeof(NumberClaim)) is null)
        {
            entityType.Model.AddEntityType(typeof(NumberClaim));
        }

        var index = entityType.FindIndex(property) ?? entityType.AddIndex(property);
        index.IsUnique = true;
        return builder.IsRequired();
    }

    /// <summary>Keeps derived types from overwriting each other's settings for a property that they inherit.</summary>
    private static void SetOnce(IMutableProperty property, string annotation, object? value)
    {
        if (
            property[annotation] is { } previous
            && !StructuralComparisons.StructuralEqualityComparer.Equals(previous, value)
        )
        {
            throw new InvalidOperationException(
                $"HasOrdoSequence was called twice with different arguments for {property.DeclaringType.DisplayName()}."
                    + $"{property.Name}. Give each kind of document its own number property, or use a series."
            );
        }

        property[annotation] = value;
    }
}
