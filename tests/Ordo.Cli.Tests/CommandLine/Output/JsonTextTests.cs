using System.Text.Json;

namespace Ordo.CommandLine.Tests.Output;

/// <summary>What a server of another version does not tell is shown as "-", and never an exception.</summary>
public sealed class JsonTextTests
{
    private static readonly JsonElement SampleResponseJson = JsonElement.Parse(
        """{ "name": "invoices", "last": 7, "leader": null, "members": [1, 2] }"""
    );

    [Theory]
    [InlineData("name", "invoices")]
    [InlineData("last", "7")]
    [InlineData("leader", "-")]
    [InlineData("term", "-")]
    public void Formats_a_property_as_text_or_a_dash_if_missing(string property, string expected) =>
        Assert.Equal(expected, SampleResponseJson.GetPropertyDisplayText(property));

    [Theory]
    [InlineData("members", 2)]
    [InlineData("name", 0)]
    [InlineData("term", 0)]
    public void Returns_array_items_or_none_if_the_property_is_not_an_array(string property, int expected) =>
        Assert.Equal(expected, SampleResponseJson.GetArrayItems(property).Count());

    [Fact]
    public void Treats_properties_of_a_non_object_as_missing()
    {
        var number = JsonElement.Parse("7");
        Assert.Equal("-", number.GetPropertyDisplayText("name"));
        Assert.Empty(number.GetArrayItems("members"));
    }
}
