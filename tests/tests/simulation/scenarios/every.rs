//! One seed of each scenario, under faults. The second tier has more seeds, and each kind of fault alone.

use super::swept::assert_held;
use seedstorm::FaultProfile;
use storm::catalogue::scenarios;
use storm::run::{Keep, run};

#[test]
fn every_scenario_holds_under_faults_that_take_effect() {
    let all = scenarios();
    assert!(all.len() >= 7, "found only {} scenarios", all.len());
    std::thread::scope(|scope| {
        for scenario in all {
            scope.spawn(move || {
                let (name, stormy) = (scenario.name, scenario.with_faults(FaultProfile::Swarm));
                let plan = (0..).map(|seed| stormy.plan(seed)).find(|plan| plan.faults.len() >= 4).unwrap();
                let result = run(plan, Keep::default(), name.into()).unwrap().result;
                assert_held(&result);
                assert!(result.faults.iter().any(|count| count.bit > 0), "{name}: {:?}", result.faults);
                assert!(result.operations.ok > 0, "{name}: {:?}", result.operations);
            });
        }
    });
}
