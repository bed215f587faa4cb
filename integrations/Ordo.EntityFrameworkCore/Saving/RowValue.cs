using System.Collections;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Ordo.EntityFrameworkCore;

/// <summary>
/// One value in a document's row. It can belong to the entity, or to a complex or owned object in it.
/// </summary>
/// <param name="Path">
/// Identifies the value in every context, such as <c>Address.City</c> or <c>Lines[0].Cents</c>.
/// </param>
/// <param name="Property">Null for the count of a collection, and for whether an optional object exists.</param>
/// <param name="Entry">Changes the value in a tracked entity. Null if the package cannot change it.</param>
internal readonly record struct RowValue(string Path, object? Value, IProperty? Property, PropertyEntry? Entry)
{
    /// <summary>Lists the values of an entity and of everything that it owns, even in other tables.</summary>
    public static List<RowValue> ListAll(EntityEntry entry)
    {
        List<RowValue> values = [];
        AddEntity(values, entry, "");
        return values;
    }

    /// <summary>Whether the application has changed the value of a tracked entity, and has not saved it.</summary>
    public bool IsEdited =>
        Entry is { EntityEntry.State: not EntityState.Detached } entry && !IsEqualTo(entry.OriginalValue);

    public bool IsEqualTo(object? other) => Property?.GetValueComparer().Equals(Value, other) ?? Equals(Value, other);

    private static void AddEntity(List<RowValue> values, EntityEntry entry, string prefix)
    {
        AddProperties(values, entry.Properties, entry.ComplexProperties, prefix);
        AddCollections(values, entry.Metadata, entry.Entity, prefix);
        foreach (var navigation in GetOwned(entry.Metadata).Where(navigation => !navigation.IsCollection))
        {
            var owned = entry.Reference(navigation).TargetEntry;
            values.Add(new(prefix + navigation.Name, owned is not null, Property: null, Entry: null));
            if (owned is not null)
            {
                AddEntity(values, owned, $"{prefix}{navigation.Name}.");
            }
        }
    }

    private static void AddProperties(
        List<RowValue> values,
        IEnumerable<PropertyEntry> properties,
        IEnumerable<ComplexPropertyEntry> complexProperties,
        string prefix
    )
    {
        foreach (var property in properties.Where(property => !property.Metadata.IsKey()))
        {
            values.Add(new(prefix + property.Metadata.Name, property.CurrentValue, property.Metadata, property));
        }

        foreach (var complex in complexProperties.Where(complex => !complex.Metadata.IsCollection))
        {
            var path = prefix + complex.Metadata.Name;
            values.Add(new(path, complex.CurrentValue is not null, Property: null, Entry: null));
            if (complex.CurrentValue is { } instance)
            {
                AddProperties(values, complex.Properties, complex.ComplexProperties, $"{path}.");
                AddCollections(values, complex.Metadata.ComplexType, instance, $"{path}.");
            }
        }
    }

    private static void AddCollections(List<RowValue> values, ITypeBase type, object instance, string prefix)
    {
        foreach (var (member, memberType) in GetNested(type).Where(nested => nested.Member.IsCollection))
        {
            AddReadOnly(values, member, memberType, instance, prefix);
        }
    }

    /// <summary>Adds the contents of a collection or of an object in one. They are only compared.</summary>
    private static void AddReadOnly(
        List<RowValue> values,
        IPropertyBase member,
        ITypeBase memberType,
        object owner,
        string prefix
    )
    {
        var content = member.GetGetter().GetClrValue(owner);
        List<object> items = content switch
        {
            null => [],

            // The rows of another table have no order, so sort them by their values.
            IEnumerable rows when member.IsCollection && !memberType.IsMappedToJson() =>
            [
                .. rows.OfType<object>().OrderBy(row => Describe(memberType, row), StringComparer.Ordinal),
            ],
            IEnumerable elements when member.IsCollection => [.. elements.OfType<object>()],
            _ => [content],
        };
        values.Add(new(prefix + member.Name, items.Count, Property: null, Entry: null));
        foreach (var (index, item) in items.Index())
        {
            var path = $"{prefix}{member.Name}[{index}].";
            foreach (var property in memberType.GetProperties().Where(property => !property.IsShadowProperty()))
            {
                values.Add(new(path + property.Name, property.GetGetter().GetClrValue(item), property, Entry: null));
            }

            foreach (var nested in GetNested(memberType))
            {
                AddReadOnly(values, nested.Member, nested.Type, item, path);
            }
        }
    }

    /// <remarks>The database can add trailing zeros to a decimal, which must not change the order.</remarks>
    private static string Describe(ITypeBase type, object item) =>
        string.Join(
            '|',
            type.GetProperties()
                .Where(property => !property.IsShadowProperty())
                .Select(property => property.GetGetter().GetClrValue(item))
                .Select(value => value is decimal amount ? (double)amount : value)
        );

    private static IEnumerable<(IPropertyBase Member, ITypeBase Type)> GetNested(ITypeBase type)
    {
        var complex = type.GetComplexProperties()
            .Select(member => ((IPropertyBase)member, (ITypeBase)member.ComplexType));
        var owned = GetOwned(type);
        return complex.Concat(owned.Select(member => ((IPropertyBase)member, (ITypeBase)member.TargetEntityType)));
    }

    private static IEnumerable<INavigation> GetOwned(ITypeBase type) =>
        (type as IEntityType)
            ?.GetNavigations()
            .Where(member => member is { ForeignKey.IsOwnership: true, IsOnDependent: false })
        ?? [];
}
