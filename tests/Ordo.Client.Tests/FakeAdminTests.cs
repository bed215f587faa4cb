using System.Reflection;

namespace Ordo.Client.Tests;

/// <summary>An application can replace the administration API with a fake, as mocking libraries do.</summary>
public sealed class FakeAdminTests
{
    [Fact]
    public async Task Fake_client_returns_a_fake_admin()
    {
        var user = new UserInfo
        {
            Name = "shop",
            Permissions = new() { Write = ["shop."] },
        };
        var client = CreateStub<IOrdoClient>(CreateStub<IOrdoAdmin>(Task.FromResult(user)));

        Assert.Same(user, await client.Admin.GetUserAsync("shop"));
    }

    [Fact]
    public void Admin_has_no_member_that_another_assembly_cannot_implement() =>
        Assert.Empty(typeof(IOrdoAdmin).GetMembers(BindingFlags.Instance | BindingFlags.NonPublic));

    private static T CreateStub<T>(object result)
    {
        var stub = (Stub)(object)DispatchProxy.Create<T, Stub>()!;
        stub.Result = result;
        return (T)(object)stub;
    }

    public class Stub : DispatchProxy
    {
        public object? Result { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => Result;
    }
}
