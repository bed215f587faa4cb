using System.Collections;
using System.Reflection;

namespace Ordo.MutationTester;

/// <summary>
/// Calls an xUnit fact or theory directly, because starting xUnit takes far longer than most tests. Fixtures are not
/// supported.
/// </summary>
internal sealed class TestMethod(Type testClass, MethodInfo method)
{
    public string Name { get; } = $"{testClass.FullName}.{method.Name}";

    public static IEnumerable<TestMethod> FindAll(Assembly assembly) =>
        from type in assembly.GetExportedTypes()
        where !type.IsAbstract
        from method in type.GetMethods()
        where
            method.CustomAttributes.Any(attribute =>
                attribute.AttributeType.Name is "FactAttribute" or "TheoryAttribute"
            )
        select new TestMethod(type, method);

    public async Task RunAsync()
    {
        foreach (var row in GetRows().DefaultIfEmpty([]))
        {
            var instance = Activator.CreateInstance(testClass);
            using var cleanup = instance as IDisposable;
            object?[] arguments = [.. method.GetParameters().Select(parameter => GetArgument(parameter, row))];

            // The cast fails for any other kind of result, which could not be awaited here.
            await ((Task?)method.Invoke(instance, arguments) ?? Task.CompletedTask);
        }
    }

    private static object? GetArgument(ParameterInfo parameter, object?[] row)
    {
        if (parameter.IsDefined(typeof(ParamArrayAttribute)))
        {
            var values = Array.CreateInstanceFromArrayType(parameter.ParameterType, row.Length - parameter.Position);
            Array.Copy(row, parameter.Position, values, 0, values.Length);
            return values;
        }

        var value = parameter.Position < row.Length ? row[parameter.Position] : parameter.DefaultValue;
        var type = Nullable.GetUnderlyingType(parameter.ParameterType) ?? parameter.ParameterType;
        return value is not null && type.IsPrimitive ? Convert.ChangeType(value, type, provider: null) : value;
    }

    private static T GetProperty<T>(Attribute attribute, string name) =>
        (T)attribute.GetType().GetProperty(name)!.GetValue(attribute)!;

    private IEnumerable<object?[]> GetRows()
    {
        foreach (var attribute in method.GetCustomAttributes())
        {
            if (attribute.GetType().Name == "InlineDataAttribute")
            {
                yield return GetProperty<object?[]>(attribute, "Data");
            }
            else if (attribute.GetType().Name == "MemberDataAttribute")
            {
                var name = GetProperty<string>(attribute, "MemberName");
                var source = testClass.GetProperty(name)?.GetMethod ?? testClass.GetMethod(name)!;
                foreach (var row in (IEnumerable)source.Invoke(obj: null, [])!)
                {
                    yield return (object?[])
                        row.GetType().GetInterface("ITheoryDataRow")!.GetMethod("GetData")!.Invoke(row, [])!;
                }
            }
        }
    }
}
