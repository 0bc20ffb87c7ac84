# 100,000 seeds of a system file in 16 pods, and then one report. See docs/campaigns.md.
# The image has `seedstorm`, your programs, and /system/seedstorm.toml.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: seedstorm-reports
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 20Gi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: seedstorm-shards
spec:
  completionMode: Indexed
  # The number of shards. It stands in the command too.
  completions: 16
  parallelism: 16
  # For pods that die with their machine: a shard that runs again replaces its report.
  backoffLimitPerIndex: 3
  template:
    spec:
      restartPolicy: Never
      # A new volume belongs to root. This lets any user of the image write to it.
      securityContext:
        fsGroup: 10001
      containers:
        - name: shard
          # Give each build a tag of its own.
          image: my-system:1.0.0
          imagePullPolicy: IfNotPresent
          workingDir: /system
          command: [sh, -c]
          # A FAIL is a result, and no reason to run the shard again: what counts is that there is a report.
          args:
            - |
              out="/reports/shard-$JOB_COMPLETION_INDEX"
              rm -rf "$out"
              seedstorm test --seeds 100000 --shard $((JOB_COMPLETION_INDEX + 1))/16 --jobs 4 --out "$out"
              test -s "$out/report.json"
          resources:
            requests: { cpu: "4", memory: 4Gi }
            limits: { memory: 8Gi }
          volumeMounts:
            - { name: reports, mountPath: /reports }
      volumes:
        - name: reports
          persistentVolumeClaim: { claimName: seedstorm-reports }
---
# This Job completes only if the whole campaign is a PASS.
apiVersion: batch/v1
kind: Job
metadata:
  name: seedstorm-merge
spec:
  # Resume it when the shards have ended.
  suspend: true
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      securityContext:
        fsGroup: 10001
      containers:
        - name: merge
          image: my-system:1.0.0
          imagePullPolicy: IfNotPresent
          workingDir: /system
          command: [sh, -c]
          args:
            - |
              seedstorm merge /reports/shard-*/report.json --out /reports/merged
          volumeMounts:
            - { name: reports, mountPath: /reports }
      volumes:
        - name: reports
          persistentVolumeClaim: { claimName: seedstorm-reports }
