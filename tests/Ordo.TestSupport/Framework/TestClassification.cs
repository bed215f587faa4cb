using System.Reflection;
using Xunit.v3;

namespace Ordo.TestSupport;

/// <summary>What the attributes of a test, its class and its assembly say about the test.</summary>
internal sealed record TestClassification(TestTier Tier, TestPart Part, TestKind Kind)
{
    /// <summary>The running test, or its class while a class fixture starts. Null outside of any test class.</summary>
    public static TestClassification? Current =>
        TestContext.Current.TestClass is IXunitTestClass testClass
            ? Of(testClass.Class, (TestContext.Current.TestMethod as IXunitTestMethod)?.Method)
            : null;

    public static TestClassification Of(IXunitTestMethod test) => Of(test.TestClass.Class, test.Method);

    public static TestClassification Of(Type testClass, MethodInfo? method)
    {
        var tier = FindNearest<TierAttribute>();
        return new TestClassification(
            tier?.Tier ?? TestTier.Default,
            (tier as PartAttribute)?.Part ?? TestPart.Seeds,
            FindNearest<KindAttribute>()?.Kind ?? TestKind.Deterministic
        );

        T? FindNearest<T>()
            where T : Attribute =>
            method?.GetCustomAttribute<T>()
            ?? testClass.GetCustomAttribute<T>()
            ?? testClass.Assembly.GetCustomAttribute<T>();
    }
}
