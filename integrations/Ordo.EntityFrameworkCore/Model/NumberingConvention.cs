using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.Metadata.Conventions;
using Microsoft.EntityFrameworkCore.Metadata.Conventions.Infrastructure;

namespace Ordo.EntityFrameworkCore;

/// <summary>
/// Marks a new model as using Ordo. When the model is complete, validates its numbered properties, and makes the
/// values that the register records read-only.
/// </summary>
internal sealed class NumberingConvention
    : IConventionSetPlugin,
        IModelInitializedConvention,
        IModelFinalizingConvention
{
    public ConventionSet ModifyConventions(ConventionSet conventionSet)
    {
        conventionSet.Add(this);
        return conventionSet;
    }

    public void ProcessModelInitialized(
        IConventionModelBuilder modelBuilder,
        IConventionContext<IConventionModelBuilder> context
    ) => modelBuilder.HasAnnotation(OrdoAnnotations.IsEnabled, value: true);

    public void ProcessModelFinalizing(
        IConventionModelBuilder modelBuilder,
        IConventionContext<IConventionModelBuilder> context
    )
    {
        modelBuilder.HasNoAnnotation(OrdoAnnotations.IsEnabled);
        foreach (var property in NumberedProperty.FindAll(modelBuilder.Metadata))
        {
            property.Validate();
            foreach (var registered in property.GetRegisteredProperties())
            {
                ((IConventionProperty)registered).Builder.AfterSave(PropertySaveBehavior.Throw);
            }
        }
    }
}
