using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Ordo.EntityFrameworkCore;

/// <summary>A property that was configured with <c>HasOrdoSequence</c>.</summary>
internal sealed class NumberedProperty(IReadOnlyProperty property)
{
    private static readonly MethodInfo QueryNumbersMethod = typeof(NumberedProperty).GetMethod(
        nameof(QueryNumbersOf),
        BindingFlags.NonPublic | BindingFlags.Instance
    )!;

    public string Name => property.Name;

    public string Sequence => (string)property[OrdoAnnotations.Sequence]!;

    public string[] KeyProperties => (string[])property[OrdoAnnotations.KeyProperties]!;

    public string DateProperty => (string)property[OrdoAnnotations.DateProperty]!;

    public string? SeriesProperty => (string?)property[OrdoAnnotations.SeriesProperty];

    private IReadOnlyEntityType EntityType => (IReadOnlyEntityType)property.DeclaringType;

    public static IEnumerable<NumberedProperty> FindAll(IReadOnlyModel model) =>
        FindAll(model.GetEntityTypes().SelectMany(type => type.GetDeclaredProperties()));

    public static IEnumerable<NumberedProperty> FindAll(IEnumerable<IReadOnlyProperty> properties) =>
        properties
            .Where(candidate => candidate[OrdoAnnotations.Sequence] is not null)
            .Select(candidate => new NumberedProperty(candidate));

    /// <summary>Rejects a configuration with which documents could not be numbered or reconciled.</summary>
    public void Validate()
    {
        if (property.ClrType != typeof(string) || property.IsKey() || property.ValueGenerated != ValueGenerated.Never)
        {
            throw CreateError("Use a string property that is not part of a key and has no default or computed value.");
        }

        if (EntityType.IsOwned() || EntityType.HasSharedClrType || EntityType.FindPrimaryKey() is null)
        {
            throw CreateError("Use an entity type that has its own class and primary key, and is not owned.");
        }

        Array.ForEach(KeyProperties, ValidateKeyProperty);
    }

    /// <summary>Returns the properties of the number, the date and the series, which must match the register.</summary>
    public IEnumerable<IReadOnlyProperty> GetRegisteredProperties()
    {
        yield return property;
        yield return GetMappedProperty(DateProperty);
        if (SeriesProperty is not null)
        {
            yield return GetMappedProperty(SeriesProperty);
        }
    }

    /// <summary>Returns a query for the numbers in the table, including rows that query filters hide.</summary>
    public IQueryable<string> QueryNumbers(DbContext context) =>
        (IQueryable<string>)QueryNumbersMethod.MakeGenericMethod(EntityType.ClrType).Invoke(this, [context])!;

    /// <summary>Creates an exception whose message names this property.</summary>
    public InvalidOperationException CreateError(string explanation) =>
        new($"Cannot assign {EntityType.DisplayName()}.{Name} from the sequence '{Sequence}'. {explanation}");

    private void ValidateKeyProperty(string name)
    {
        var key = GetMappedProperty(name);
        if (key.ValueGenerated != ValueGenerated.Never)
        {
            throw CreateError(
                $"The key property {name} is generated, so a retry would have another key and get another number. Use "
                    + $"a value from the request, such as an order ID. If you always set {name} yourself, configure "
                    + "it with ValueGeneratedNever()."
            );
        }

        if (name == Name || name == DateProperty)
        {
            throw CreateError($"SaveChanges can change {name}, so it cannot be part of the key. Use another property.");
        }
    }

    private IReadOnlyProperty GetMappedProperty(string name) =>
        EntityType.FindProperty(name)
        ?? throw CreateError($"{name} is not a mapped property of this entity type. Use one that has a column.");

    private IQueryable<string> QueryNumbersOf<TEntity>(DbContext context)
        where TEntity : class
    {
        var name = Name;
        return context.Set<TEntity>().IgnoreQueryFilters().Select(entity => EF.Property<string>(entity, name));
    }
}
