using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Ordo.EntityFrameworkCore;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Configures the entity types that have document numbers.</summary>
public static class OrdoEntityTypeBuilderExtensions
{
    /// <summary>Makes this entity type and its subclasses documents, which get a number after their commit.</summary>
    /// <remarks>
    /// This adds shadow properties for the state of the numbering, and a unique index on the sequence and the number.
    /// It also adds the table of <see cref="NumberingBatch"/>. An existing database therefore needs a migration.
    /// Choose the sequence in <c>AddOrdoNumbering</c>.
    /// </remarks>
    /// <param name="builder">An entity type that has its own class and a primary key.</param>
    /// <param name="number">The property that receives the number. It is null until then.</param>
    /// <param name="date">
    /// The property with the document's date in the time zone of your business. It selects the period. When the number
    /// is stored, the property receives the date in Ordo's register, which a chronological sequence can move forward.
    /// </param>
    /// <param name="series">The property with the document's series, or null if the format has no series.</param>
    /// <typeparam name="TEntity">The entity type.</typeparam>
    /// <returns>The same builder, for chaining.</returns>
    /// <exception cref="ArgumentException">An expression does not select a property of the entity.</exception>
    /// <exception cref="InvalidOperationException">
    /// The context's options lack <c>UseOrdo()</c>, the entity type already has a number, or it has a property with
    /// the name of one of the shadow properties, such as <c>NumberState</c>.
    /// </exception>
    /// <example>
    /// <code>
    /// modelBuilder.Entity&lt;Invoice&gt;().HasOrdoNumber(i => i.Number, i => i.IssuedOn);
    /// </code>
    /// </example>
    public static EntityTypeBuilder<TEntity> HasOrdoNumber<TEntity>(
        this EntityTypeBuilder<TEntity> builder,
        Expression<Func<TEntity, string?>> number,
        Expression<Func<TEntity, DateOnly?>> date,
        Expression<Func<TEntity, string?>>? series = null
    )
        where TEntity : class
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(number);
        ArgumentNullException.ThrowIfNull(date);
        var entityType = builder.Metadata;
        if (entityType.Model.FindAnnotation(OrdoAnnotations.IsEnabled) is null)
        {
            throw OrdoOptionsExtension.CreateMissingError();
        }

        if (entityType.FindAnnotation(OrdoAnnotations.NumberProperty) is not null)
        {
            throw new InvalidOperationException(
                $"HasOrdoNumber() was called twice for {entityType.DisplayName()}. An entity has one number, so give "
                    + "each kind of document its own entity."
            );
        }

        if (Columns.All.FirstOrDefault(name => entityType.FindDeclaredProperty(name) is not null) is { } taken)
        {
            throw NumberingConvention.CreateError(entityType, NumberingConvention.DescribeClash(taken));
        }

        var numberName = builder.Property(number).IsRequired(false).Metadata.Name;
        var dateName = builder.Property(date.GetMemberAccess().Name).Metadata.Name;
        builder.HasAnnotation(OrdoAnnotations.NumberProperty, numberName);
        builder.HasAnnotation(OrdoAnnotations.DateProperty, dateName);
        if (series is not null)
        {
            builder.HasAnnotation(OrdoAnnotations.SeriesProperty, builder.Property(series).Metadata.Name);
        }

        builder.Property<string?>(Columns.Sequence);
        builder.Property<string?>(Columns.Tenant);
        builder.Property<Guid?>(Columns.Key);
        builder.Property<string?>(Columns.Error);
        builder.Property<long?>(Columns.Id);
        AddRequired(builder, Columns.State, NumberState.Draft).HasConversion<string>();
        AddRequired(builder, Columns.Timestamp, NumberingRecord.InitialTimestamp)
            .IsConcurrencyToken()
            .HasValueGeneratorFactory<AdditionOrderGeneratorFactory>();

        builder.HasIndex(Columns.Sequence, numberName).IsUnique();
        builder.HasIndex(Columns.Key).IsUnique();
        string[] seriesName = series is null ? [] : [builder.Property(series).Metadata.Name];
        builder.HasIndex([Columns.State, Columns.Sequence, .. seriesName, Columns.Timestamp]);
        return builder;
    }

    /// <summary>Adds a required property. Its default serves only rows that exist already or come from SQL.</summary>
    private static PropertyBuilder<T> AddRequired<T>(EntityTypeBuilder builder, string name, T defaultValue) =>
        builder.Property<T>(name).HasDefaultValue(defaultValue).ValueGeneratedNever();
}
