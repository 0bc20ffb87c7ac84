// Looks at the timeline of a scenario without replicas, operations or a time for its failure.
const outcome = document.createElement("pre");
outcome.id = "outcome";
outcome.textContent = JSON.stringify({
  layers: [...document.querySelectorAll("#layers button")].map((button) => button.textContent),
  faults_in_view: data.faults.filter(([from, to]) => view.from <= from && to <= view.to).length,
});
document.body.append(outcome);
