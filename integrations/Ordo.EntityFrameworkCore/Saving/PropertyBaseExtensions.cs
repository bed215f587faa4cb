using System.Reflection;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Ordo.EntityFrameworkCore;

internal static class PropertyBaseExtensions
{
    /// <summary>Sets a property or navigation of an untracked entity, through the member that EF Core uses.</summary>
    public static void SetClrValue(this IPropertyBase property, object entity, object? value)
    {
        if (property.GetMemberInfo(forMaterialization: false, forSet: true) is FieldInfo field)
        {
            field.SetValue(entity, value);
        }
        else
        {
            property.PropertyInfo!.SetValue(entity, value);
        }
    }
}
